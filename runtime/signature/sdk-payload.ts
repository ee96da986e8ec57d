/** The payload that the A2A SDKs verify: the card as their A2A 1.0 schema holds it, without default and empty values. */

import { canonicalJson, pointerToken } from '../encoding/canonical-json.ts';
import { isObject } from '../encoding/json.ts';
import type { Json, JsonObject } from '../encoding/strict-json.ts';
import { payloadOf } from './payloads.ts';

/** `unknown` has JSON pointers to members that the SDKs drop or rename, each in its own way. */
export type SdkPayload = { readonly text: string } | { readonly unknown: readonly string[] };

export function sdkPayloadOf(card: JsonObject): SdkPayload {
  const { tree } = payloadOf(payloadOf(card, 'jcs-spec').tree, 'jcs-clean');
  const unknown = unknownIn(tree, agentCard, '');
  return unknown.length > 0 ? { unknown } : { text: canonicalJson(tree) };
}

/** The members of a message, or of each item of a list of them. `*` is any key of a map; `true` is not looked into. */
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
