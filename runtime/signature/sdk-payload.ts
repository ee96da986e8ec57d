/**
 * Builds the payload that the A2A SDKs verify: the card in the A2A 1.0 schema, without default and empty values. The
 * signer uses it to add a signature that those SDKs accept.
 */

import { canonicalJson, pointerToken } from '../encoding/canonical-json.ts';
import { isObject } from '../encoding/json.ts';
import type { Json, JsonObject } from '../encoding/strict-json.ts';
import { payloadOf } from './payloads.ts';

/**
 * The payload, or JSON pointers to the members that are not in the schema. Each SDK drops or renames such members
 * differently, so no single payload would work.
 */
export type SdkPayload = { readonly text: string } | { readonly unknown: readonly string[] };

export function sdkPayloadOf(card: JsonObject): SdkPayload {
  const { tree } = payloadOf(payloadOf(card, 'jcs-spec').tree, 'jcs-clean');
  const unknown = unknownIn(tree, agentCard, '');
  return unknown.length > 0 ? { unknown } : { text: canonicalJson(tree) };
}

/**
 * The known members of a message, or of each message in a list. `*` matches any key of a map, and `true` marks a value
 * that is not inspected.
 */
interface Shape {
  readonly [member: string]: Shape | true;
}

const plain = (names: string): Shape => Object.fromEntries(names.split(' ').map((name) => [name, true]));

const securityRequirements: Shape = { schemes: { '*': plain('list') } };

const flow = (names: string): Shape => plain(`${names} refreshUrl scopes`);

const securityScheme: Shape = {
  apiKeySecurityScheme: plain('description location name'),
  httpAuthSecurityScheme: plain('description scheme bearerFormat'),
  oauth2SecurityScheme: {
    ...plain('description oauth2MetadataUrl'),
    flows: {
      authorizationCode: flow('authorizationUrl tokenUrl pkceRequired'),
      clientCredentials: flow('tokenUrl'),
      implicit: flow('authorizationUrl'),
      password: flow('tokenUrl'),
      deviceCode: flow('deviceAuthorizationUrl tokenUrl'),
    },
  },
  openIdConnectSecurityScheme: plain('description openIdConnectUrl'),
  mtlsSecurityScheme: plain('description'),
};

const agentCard: Shape = {
  ...plain('name description version documentationUrl iconUrl defaultInputModes defaultOutputModes'),
  supportedInterfaces: plain('url protocolBinding protocolVersion tenant'),
  provider: plain('url organization'),
  capabilities: {
    ...plain('streaming pushNotifications extendedAgentCard'),
    extensions: plain('uri description required params'),
  },
  securitySchemes: { '*': securityScheme },
  securityRequirements,
  skills: { ...plain('id name description tags examples inputModes outputModes'), securityRequirements },
};

function unknownIn(value: Json, shape: Shape, at: string): readonly string[] {
  if (Array.isArray(value))
    return (value as readonly Json[]).flatMap((item, n) => unknownIn(item, shape, `${at}/${n}`));
  if (!isObject(value)) return [at];
  return Object.entries(value).flatMap(([name, member]) => {
    const inner = Object.hasOwn(shape, name) ? shape[name] : shape['*'];
    const pointer = `${at}/${pointerToken(name)}`;
    if (inner === undefined) return [pointer];
    return inner === true ? [] : unknownIn(member, inner, pointer);
  });
}
