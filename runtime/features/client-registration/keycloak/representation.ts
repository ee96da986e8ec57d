/** A desired client as Keycloak's ClientRepresentation, and how an existing one differs from it. */

import type { Registrar } from '../../../config/registrars.ts';
import { sha256Hex } from '../../../encoding/digest.ts';
import { withoutUndefined } from '../../../encoding/json.ts';
import type { DesiredClient, OwnClient } from '../provider.ts';

type Texts = Readonly<Record<string, string>>;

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

export const attributes = {
  owner: 'rossoctl.owner',
  identity: 'rossoctl.identity',
  /** The ID that the client must have. It differs from the identity on some adopted clients. */
  clientId: 'rossoctl.client-id',
  workload: 'rossoctl.workload',
  deletion: 'rossoctl.deletion',
  secretSince: 'rossoctl.secret-since',
  secretRequest: 'rossoctl.secret-request',
  /** Keycloak keeps these two, in epoch seconds. */
  secretCreated: 'client.secret.creation.time',
  secretExpires: 'client.secret.expiration.time',
  issuerAlias: 'jwt.credential.issuer',
  subject: 'jwt.credential.sub',
} as const;

export const federated = 'federated-jwt';

export function attributeOf(client: KeycloakClient | undefined, name: keyof typeof attributes): string | undefined {
  return client?.attributes?.[attributes[name]];
}

/** The fields that the operator keeps. All others belong to people, among them `enabled`. */
export interface Stated extends Readonly<Record<string, unknown>> {
  readonly clientId: string;
  readonly attributes: Texts;
}

export interface StatingOptions {
  readonly registrar: Registrar;
  readonly owner: string;
}

/**
 * An existing client that only serves as an audience keeps its way of logging in: old pods may still use it, and turning its
 * service account off would delete that account's roles.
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

/** The identity provider that vouches for a federated client. */
export function aliasOf(method: DesiredClient['method'], { kubernetesAlias, spiffeAlias }: Registrar): string {
  return method === 'spiffe' ? spiffeAlias : kubernetesAlias;
}

function loginFields({ identity, method, logsIn, hasLongTasks }: DesiredClient, registrar: Registrar) {
  const alias = aliasOf(method, registrar);
  const proof: Texts =
    method === 'client-secret' ? {} : { [attributes.issuerAlias]: alias, [attributes.subject]: identity };
  // Without long tasks the attribute is left as it is, since people may have set it for their own reasons.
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

/** The names of the stated fields and attributes that have another value. */
export function differingFields(live: KeycloakClient, { attributes: wanted, ...fields }: Stated): readonly string[] {
  const differing = (have: object, want: object) => {
    const values = new Map<string, unknown>(Object.entries(have));
    return Object.entries(want).flatMap(([name, value]) => (values.get(name) === value ? [] : [name]));
  };
  return [...differing(live, fields), ...differing(live.attributes ?? {}, wanted)];
}

/**
 * The body of a PUT. Keycloak keeps what it leaves out, except that it would delete the client's authorization settings. A client
 * policy judges the body alone, and would refuse it or fill in another authenticator.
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

/** Our mappers that must go, and the audiences that lack one. A changed mapper is in both. */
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

/** For a client that has our attributes. */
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
