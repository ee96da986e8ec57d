/**
 * Translates a desired client into Keycloak's ClientRepresentation, and works out how an existing client differs from
 * it.
 */

import type { Registrar } from '../../../config/registrars.ts';
import { sha256Hex } from '../../../encoding/digest.ts';
import { withoutUndefined } from '../../../encoding/json.ts';
import type { DesiredClient, OwnClient } from '../provider.ts';

type Texts = Readonly<Record<string, string>>;

/** A protocol mapper. The operator grants each audience with a mapper that adds it to the client's tokens. */
export interface Mapper {
  readonly id?: string;
  readonly name: string;
  readonly protocol: string;
  readonly protocolMapper: string;
  readonly config?: Texts;
}

export interface KeycloakClient {
  readonly id: string;
  readonly clientId: string;
  readonly name?: string;
  readonly secret?: string;
  readonly enabled?: boolean;
  readonly clientAuthenticatorType?: string;
  readonly authorizationServicesEnabled?: boolean;
  readonly attributes?: Texts;
  readonly protocolMappers?: readonly Mapper[];
  readonly defaultClientScopes?: readonly string[];
  readonly optionalClientScopes?: readonly string[];
}

/** The names of the client attributes that the operator reads or writes. */
export const attributes = {
  owner: 'rossoctl.owner',
  identity: 'rossoctl.identity',
  /** The ID that the client must have. It differs from the identity on some adopted clients. */
  clientId: 'rossoctl.client-id',
  workload: 'rossoctl.workload',
  deletion: 'rossoctl.deletion',
  secretSince: 'rossoctl.secret-since',
  secretRequest: 'rossoctl.secret-request',
  /** Keycloak itself sets this attribute and the next one, in epoch seconds. */
  secretCreated: 'client.secret.creation.time',
  secretExpires: 'client.secret.expiration.time',
  issuerAlias: 'jwt.credential.issuer',
  subject: 'jwt.credential.sub',
} as const;

/** The authenticator of a client that logs in with a ServiceAccount token or a JWT-SVID instead of a secret. */
export const federated = 'federated-jwt';

export function attributeOf(client: KeycloakClient | undefined, name: keyof typeof attributes): string | undefined {
  return client?.attributes?.[attributes[name]];
}

/** The fields that the operator manages. It leaves all others to administrators, including `enabled`. */
export interface Stated extends Readonly<Record<string, unknown>> {
  readonly clientId: string;
  readonly attributes: Texts;
}

export interface StatingOptions {
  readonly registrar: Registrar;
  readonly owner: string;
}

/**
 * Returns the managed fields as they should be. An existing client that now only serves as an audience keeps its login
 * settings, because old pods may still use them, and turning off its service account would delete that account's roles.
 */
export function statedFields(desired: DesiredClient, live: KeycloakClient | undefined, by: StatingOptions): Stated {
  const { identity, workloads, type, isRetained } = desired;
  const clientId = attributeOf(live, 'clientId') ?? live?.clientId ?? identity;
  const login = live === undefined || desired.logsIn ? loginFields(desired, by.registrar) : { attributes: {} };
  return {
    ...login,
    clientId,
    name: identity,
    description: `${type === 'tool' ? 'Tool' : 'Agent'}, kept by rossoctl`,
    protocol: 'openid-connect',
    attributes: {
      ...login.attributes,
      [attributes.owner]: by.owner,
      [attributes.identity]: identity,
      [attributes.clientId]: clientId,
      [attributes.workload]: workloads.find((each) => each === attributeOf(live, 'workload')) ?? workloads[0] ?? '',
      [attributes.deletion]: isRetained ? 'retain' : 'delete',
    },
  };
}

/** Returns the alias of the realm's identity provider that verifies the tokens of a federated client. */
export function aliasOf(method: DesiredClient['method'], { kubernetesAlias, spiffeAlias }: Registrar): string {
  return method === 'spiffe' ? spiffeAlias : kubernetesAlias;
}

function loginFields({ identity, method, logsIn, hasLongTasks }: DesiredClient, registrar: Registrar) {
  const alias = aliasOf(method, registrar);
  const proof: Texts =
    method === 'client-secret' ? {} : { [attributes.issuerAlias]: alias, [attributes.subject]: identity };
  // Without long tasks the attribute is left as it is, because an administrator may have set it for other reasons.
  const refresh: Texts = hasLongTasks
    ? { 'standard.token.exchange.enableRefreshRequestedTokenType': 'SAME_SESSION' }
    : {};
  return {
    publicClient: false,
    serviceAccountsEnabled: logsIn,
    // Keycloak's default puts all of a user's roles into each token, and their clients into its audience.
    fullScopeAllowed: false,
    consentRequired: false,
    standardFlowEnabled: false,
    implicitFlowEnabled: false,
    directAccessGrantsEnabled: false,
    clientAuthenticatorType: method === 'client-secret' ? method : federated,
    attributes: { 'standard.token.exchange.enabled': String(logsIn), ...refresh, ...proof },
  };
}

/** Returns the names of the managed fields and attributes whose live value differs. */
export function differingFields(live: KeycloakClient, { attributes: wanted, ...fields }: Stated): readonly string[] {
  const differing = (have: object, want: object) => {
    const values = new Map<string, unknown>(Object.entries(have));
    return Object.entries(want).flatMap(([name, value]) => (values.get(name) === value ? [] : [name]));
  };
  return [...differing(live, fields), ...differing(live.attributes ?? {}, wanted)];
}

/**
 * Returns the body of a PUT. Keycloak keeps most fields that the body omits, but two must be repeated. Without
 * `authorizationServicesEnabled` it deletes the client's authorization settings. Without `clientAuthenticatorType` a
 * client policy, which sees only the body, would reject the request or fill in another authenticator.
 */
export function update(live: KeycloakClient, fields: object): object {
  const { clientId, authorizationServicesEnabled, clientAuthenticatorType } = live;
  return { clientId, ...withoutUndefined({ authorizationServicesEnabled, clientAuthenticatorType }), ...fields };
}

const mapperPrefix = 'rossoctl-aud-';

export function audienceMapper(audience: string): Mapper {
  return {
    name: `${mapperPrefix}${sha256Hex(audience).slice(0, 16)}`,
    protocol: 'openid-connect',
    protocolMapper: 'oidc-audience-mapper',
    config: {
      'included.client.audience': audience,
      'access.token.claim': 'true',
      'lightweight.claim': 'true',
      'id.token.claim': 'false',
      'userinfo.token.claim': 'false',
    },
  };
}

export function audienceOf({ config }: Mapper): string | undefined {
  return config?.['included.client.audience'] || config?.['included.custom.audience'];
}

export function ownMappers({ protocolMappers = [] }: KeycloakClient): readonly Mapper[] {
  return protocolMappers.filter(({ name }) => name.startsWith(mapperPrefix));
}

/**
 * Returns the operator's mappers that must be deleted, and the audiences that lack a mapper. An edited mapper counts as
 * both.
 */
export function mapperChanges(live: KeycloakClient, audiences: readonly string[]) {
  const wanted = new Map(audiences.map((audience) => [audienceMapper(audience).name, audience]));
  const isRight = ({ name, protocolMapper, config = {} }: Mapper): boolean => {
    const audience = wanted.get(name);
    if (audience === undefined) return false;
    const right = audienceMapper(audience);
    const isKept = Object.entries(right.config ?? {}).every(([key, value]) => config[key] === value);
    return isKept && protocolMapper === right.protocolMapper;
  };
  const { right = [], wrong = [] } = Object.groupBy(ownMappers(live), (mapper) =>
    isRight(mapper) ? 'right' : 'wrong',
  );
  const present = new Set(right.map(audienceOf));
  return { wrong, missing: audiences.filter((audience) => !present.has(audience)) };
}

/** Reads the operator's attributes from a client that has them. */
export function ownClient(
  client: Pick<KeycloakClient, 'clientId' | 'attributes' | 'enabled'>,
  audiences: readonly string[],
): OwnClient {
  const text = (name: keyof typeof attributes) => client.attributes?.[attributes[name]] ?? '';
  return {
    identity: text('identity'),
    clientId: client.clientId,
    workload: text('workload'),
    isRetained: text('deletion') === 'retain',
    isDisabled: client.enabled === false,
    audiences,
  };
}
