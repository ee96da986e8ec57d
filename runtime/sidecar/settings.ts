/**
 * Parses and validates the environment variables of the sidecar's long-running roles into typed settings. The injection
 * webhook writes these variables, and the operator can later change the live ones over the stream.
 */

import { type TSchema, Type } from 'typebox';
import { authBridgeModes, LoginScopes, maxTaskMinutes, mtlsModes, OpenPostPaths } from '../api/agent-runtime.ts';
import { configMaps } from '../api/names.ts';
import { operatorAccess } from '../api/sidecar-stream.ts';
import type { ApplicationProbe } from '../config/injection/application-probes.ts';
import { authoritiesProblem } from '../config/schema/authorities.ts';
import { clientAuthMethods } from '../config/schema/platform.ts';
import type { ClientAuthMethod, TokenTarget } from '../oauth/token-request.ts';
import { type Environment, logLevels, type Reader, readerOf } from './environment.ts';
import type { Explicit, MtlsMode } from './envoy/intent.ts';
import { type Probe, readBypassPaths, readProbes } from './inbound/bypass.ts';
import { maxSkewSeconds } from './inbound/decide.ts';
import { readJsonSetting, type Setting } from './json-setting.ts';
import { type Route, readRoutes } from './outbound/routes.ts';
import { readApplicationProbes } from './probes/queries.ts';
import { workloadApiSocket } from './spiffe/socket-path.ts';
import { type TelemetrySettings, telemetrySettings } from './telemetry-settings.ts';

/** The socket of the SPIFFE Workload API, and the trust domain that the pod's identity must belong to. */
export interface SpiffeSettings {
  readonly socketPath: string;
  readonly trustDomain: string | undefined;
}

export interface PodIdentity {
  readonly namespace: string;
  readonly name: string;
  readonly uid: string;
  readonly serviceAccount: string;
  readonly addresses: readonly string[];
}

export interface CommonSettings {
  readonly pod: PodIdentity;
  /** The port that the kubelet probes and Prometheus scrapes. */
  readonly healthPort: number;
}

export interface HelperSettings extends CommonSettings {
  readonly spiffe: SpiffeSettings;
  readonly directory: string;
  /** The audiences of the JWT-SVID file. If the list is empty, no such file is written. */
  readonly audiences: readonly string[];
}

export interface RegistrationSettings {
  /** The id of the agent's client in Keycloak, as `namespace/workload`. */
  readonly clientId: string;
  readonly tokenUrl: string;
  /** The PEM of extra CAs for the identity provider, besides the public ones. It may be empty. */
  readonly idpAuthorities: string;
  /** The directory into which the client's credentials are written. */
  readonly credentialsDir: string;
  /** The directory with the credentials that may manage clients. */
  readonly adminCredentialsDir: string;
}

export interface ProxySettings extends CommonSettings, TelemetrySettings {
  /** Undefined if the pod has no SPIFFE identity. */
  readonly spiffe: SpiffeSettings | undefined;
  readonly mtls: MtlsMode;
  /**
   * Set in `proxy-sidecar` mode, where the application uses the sidecar as an explicit proxy. Undefined if the pod's
   * traffic is captured.
   */
  readonly explicit: Explicit | undefined;
  readonly ports: { readonly inbound: number; readonly outbound: number; readonly admin: number };
  /** The directory of the Unix sockets, which no other container can see. */
  readonly folder: string;
  /** Path of the Envoy binary. */
  readonly envoy: string;
  readonly accessLog: boolean;
  /** The expected `iss` of tokens. */
  readonly issuer: string;
  readonly jwksUrl: string;
  readonly tokenUrl: string;
  /** The PEM of extra CAs for the identity provider, besides the public ones. It may be empty. */
  readonly idpAuthorities: string;
  /** The audiences that inbound tokens may have, besides the pod's own client id. */
  readonly audiences: readonly string[];
  readonly skewSeconds: number;
  readonly bypassPaths: readonly string[];
  /** The path and query at which the pod serves its agent card. Undefined if it uses the well-known paths. */
  readonly cardPath: string | undefined;
  readonly allowsPreflights: boolean;
  /** The sidecar, not the application, answers the well-known path of RFC 9728. */
  readonly servesMetadata: boolean;
  /** The scopes that a 401 response tells clients to request. */
  readonly loginScopes: readonly string[];
  /** Exact paths at which a POST needs no token. */
  readonly openPostPaths: readonly string[];
  readonly probes: readonly Probe[];
  /** The probes that the sidecar runs against the application on behalf of the kubelet. */
  readonly applicationProbes: readonly ApplicationProbe[];
  readonly routes: readonly Route[];
  /**
   * The target for which a caller's token is exchanged when no route matches. If it is undefined, such calls are
   * refused.
   */
  readonly fallback: TokenTarget | undefined;
  /**
   * For how many minutes after its last inbound call the agent can use a caller's token, even an expired one. With 0,
   * it can use the token until it expires.
   */
  readonly taskMinutes: number;
  readonly clientAuth: ClientAuthMethod;
  /**
   * The id of a client that has no secret. It takes precedence over the id in `credentialsDir` and over the SPIFFE ID.
   */
  readonly clientId: string | undefined;
  /** The file with the ServiceAccount token for the identity provider. Undefined if none is mounted. */
  readonly idpTokenFile: string | undefined;
  /** Undefined if no client credentials are mounted. */
  readonly credentialsDir: string | undefined;
  /**
   * The name of the Secret that is mounted at `credentialsDir`. Undefined if the `client-registration` container writes
   * the files.
   */
  readonly credentialsSecret: string | undefined;
  /** The allowed destination ports for TCP that is neither TLS nor HTTP. Undefined allows all ports. */
  readonly plainTcpPorts: readonly number[] | undefined;
  /** How long a terminating pod waits for requests to finish. */
  readonly drainMs: number;
  /**
   * The operator's `HOST:PORT`, and the directory with the token and CA for it. Undefined if the pod does not connect
   * to an operator.
   */
  readonly operator: { readonly address: string; readonly directory: string } | undefined;
}

const oauthMethods = {
  'client-secret': 'client_secret_basic',
  spiffe: 'jwt-spiffe',
  'service-account': 'jwt-bearer',
} as const;

const ports = { min: 1, max: 65_535 };

/** Reads the settings of the `envoy-proxy` container. Throws `SIDECAR_SETTINGS_INVALID`. */
export function proxySettings(env: Environment): ProxySettings {
  const read = readerOf(env);
  const issuer = read.text('ISSUER');
  const spiffe = spiffeOf(read);
  const mtls = read.oneOf('MTLS_MODE', mtlsModes, 'disabled');
  for (const name of alwaysWritten) if (read.optional(name) === undefined) read.problem(name, absent(name));
  const clientAuth = read.oneOf('CLIENT_AUTH', clientAuthMethods, 'client-secret');
  if (spiffe === undefined && mtls !== 'disabled') {
    read.problem(
      'MTLS_MODE',
      `MTLS_MODE is ${mtls}, which needs SPIFFE_ENDPOINT_SOCKET; set mtlsMode: disabled, or turn SPIFFE on`,
    );
  }
  if (spiffe === undefined && clientAuth === 'spiffe') {
    read.problem(
      'CLIENT_AUTH',
      'CLIENT_AUTH is spiffe, which needs SPIFFE_ENDPOINT_SOCKET; use client-secret, or turn SPIFFE on',
    );
  }
  const settings: ProxySettings = {
    ...common(read),
    ...telemetrySettings(read),
    spiffe,
    mtls,
    explicit: explicitOf(read),
    ports: {
      inbound: read.number('INBOUND_PORT', ports),
      outbound: read.number('OUTBOUND_PORT', ports),
      admin: read.number('ADMIN_PORT', ports),
    },
    folder: workDirectory(env),
    envoy: read.text('ENVOY_BINARY', '/usr/bin/envoy'),
    accessLog: read.oneOf('ACCESS_LOG', ['on', 'off'], 'on') === 'on',
    issuer,
    jwksUrl: read.text('JWKS_URL', `${issuer}/protocol/openid-connect/certs`),
    tokenUrl: read.text('TOKEN_URL', `${issuer}/protocol/openid-connect/token`),
    idpAuthorities: read.parsed('IDP_CA', readAuthorities) ?? '',
    audiences: listIn(read, 'ALLOWED_AUDIENCES', audienceList),
    skewSeconds: read.number('CLOCK_SKEW_SECONDS', { min: 0, max: maxSkewSeconds, otherwise: 30 }),
    bypassPaths: read.parsed('BYPASS_PATHS', readBypassPaths) ?? [],
    cardPath: read.optional('INBOUND_CARD_PATH'),
    allowsPreflights: read.oneOf('INBOUND_PREFLIGHTS', ['refuse', 'allow'], 'refuse') === 'allow',
    servesMetadata: read.oneOf('INBOUND_RESOURCE_METADATA', ['sidecar', 'application'], 'sidecar') === 'sidecar',
    loginScopes: loginScopesOf(read),
    openPostPaths: listIn(read, 'INBOUND_OPEN_POST_PATHS', OpenPostPaths),
    probes: read.parsed('PROBES', readProbes) ?? [],
    applicationProbes: read.parsed('APPLICATION_PROBES', readApplicationProbes) ?? [],
    routes: read.parsed('ROUTES', readRoutes) ?? [],
    fallback: fallbackOf(read),
    taskMinutes: read.number('OUTBOUND_TASK_MINUTES', { min: 0, max: maxTaskMinutes, otherwise: 0 }),
    clientAuth: oauthMethods[clientAuth],
    clientId: read.optional('CLIENT_ID'),
    idpTokenFile: read.optional('IDP_TOKEN_FILE'),
    credentialsDir: read.optional('CREDENTIALS_DIR'),
    credentialsSecret: read.optional('CREDENTIALS_SECRET'),
    plainTcpPorts: read.parsed('PLAIN_TCP', readPlainTcp),
    drainMs: 1_000 * read.number('DRAIN_SECONDS', { min: 1, max: 3_600, otherwise: 25 }),
    operator: operatorOf(read),
  };
  read.done();
  return settings;
}

/**
 * Returns whether the proxy authenticates with a mounted Secret. Only then does it follow a rotation through
 * `client-secret-next.txt`.
 */
export function readsNextSecret({ clientAuth, credentialsSecret }: ProxySettings): boolean {
  return clientAuth === 'client_secret_basic' && credentialsSecret !== undefined;
}

export function workDirectory(env: Environment): string {
  return readerOf(env).text('WORK_DIR', '/run/rossoctl');
}

function operatorOf(read: Reader): ProxySettings['operator'] {
  const address = read.optional(operatorAccess.addressVariable);
  if (address === undefined) return undefined;
  return { address, directory: read.text(operatorAccess.directoryVariable, operatorAccess.directory) };
}

function explicitOf(read: Reader): Explicit | undefined {
  const mode = read.oneOf('AUTHBRIDGE_MODE', authBridgeModes, 'envoy-sidecar');
  const isDeclared = read.optional('APPLICATION_PORT') !== undefined;
  const application = isDeclared ? read.number('APPLICATION_PORT', ports) : undefined;
  const isOutbound = read.oneOf('OUTBOUND_PROXY', ['on', 'off'], 'on') === 'on';
  return mode === 'proxy-sidecar' ? { application, isOutbound } : undefined;
}

/** These variables must be set, because a default could allow more than was intended. */
const alwaysWritten = ['BYPASS_PATHS', 'ROUTES', 'PLAIN_TCP'];

const absent = (name: string): string =>
  `${name} is not set: key ${name} of ConfigMap ${configMaps.authBridge.name} in this namespace is missing; the operator writes it`;

function readAuthorities(text = ''): Setting<string> {
  const problem = authoritiesProblem(text);
  return problem === undefined ? { value: text } : { problem: `IDP_CA ${problem}` };
}

const portList = Type.Array(Type.Integer({ minimum: 1, maximum: 65_535 }), { maxItems: 32 });

/** Parses `allow` or a JSON list of ports. */
function readPlainTcp(text: string | undefined): Setting<readonly number[] | undefined> {
  if (text === 'allow') return { value: undefined };
  return readJsonSetting<readonly number[]>('PLAIN_TCP', text, { schema: portList, empty: [] });
}

/** Reads the settings of the `spiffe-helper` container. Throws `SIDECAR_SETTINGS_INVALID`. */
export function helperSettings(env: Environment): HelperSettings {
  const read = readerOf(env);
  const spiffe = spiffeOf(read);
  if (spiffe === undefined) read.problem('SPIFFE_ENDPOINT_SOCKET', 'SPIFFE_ENDPOINT_SOCKET is not set');
  const settings: HelperSettings = {
    ...common(read),
    spiffe: spiffe ?? { socketPath: '', trustDomain: undefined },
    directory: read.text('SVID_DIR', '/etc/rossoctl/svid'),
    audiences: jwtAudiences(read),
  };
  read.done();
  return settings;
}

/** Reads the settings of the `client-registration` container. Throws `SIDECAR_SETTINGS_INVALID`. */
export function registrationSettings(env: Environment): RegistrationSettings {
  const read = readerOf(env);
  read.oneOf('LOG_LEVEL', logLevels, 'info');
  if (read.oneOf('CLIENT_AUTH', clientAuthMethods, 'client-secret') === 'spiffe') {
    read.problem(
      'CLIENT_AUTH',
      'CLIENT_AUTH is spiffe, for which there is no secret to register; set clientRegistration.mode: operator',
    );
  }
  const settings: RegistrationSettings = {
    clientId: read.text('CLIENT_ID'),
    tokenUrl: read.text('TOKEN_URL'),
    idpAuthorities: read.parsed('IDP_CA', readAuthorities) ?? '',
    credentialsDir: read.text('CREDENTIALS_DIR'),
    adminCredentialsDir: read.text('ADMIN_CREDENTIALS_DIR'),
  };
  read.done();
  return settings;
}

function common(read: Reader): CommonSettings {
  // `main.ts` has already applied the log level. It is read here only to report an invalid value.
  read.oneOf('LOG_LEVEL', logLevels, 'info');
  return {
    pod: {
      namespace: read.text('POD_NAMESPACE'),
      name: read.text('POD_NAME'),
      uid: read.text('POD_UID', '-'),
      serviceAccount: read.text('SERVICE_ACCOUNT', 'default'),
      addresses: (read.optional('POD_IP') ?? '').split(',').filter((address) => address !== ''),
    },
    healthPort: read.number('HEALTH_PORT', ports),
  };
}

function spiffeOf(read: Reader): SpiffeSettings | undefined {
  const text = read.optional('SPIFFE_ENDPOINT_SOCKET');
  if (text === undefined) return undefined;
  const socket = workloadApiSocket(text);
  if ('problem' in socket) read.problem('SPIFFE_ENDPOINT_SOCKET', socket.problem);
  return { socketPath: 'path' in socket ? socket.path : '', trustDomain: read.optional('SPIFFE_TRUST_DOMAIN') };
}

const audienceList = Type.Array(Type.String({ minLength: 1, maxLength: 1024 }), { maxItems: 64 });

function listIn(read: Reader, name: string, schema: TSchema): readonly string[] {
  return read.parsed(name, (text) => readJsonSetting<string[]>(name, text, { schema, empty: [] })) ?? [];
}

/** Returns the configured scopes, or else the scope that the operator has registered for the workload. */
function loginScopesOf(read: Reader): readonly string[] {
  const configured = listIn(read, 'INBOUND_LOGIN_SCOPES', LoginScopes);
  const registered = read.optional('INBOUND_REGISTERED_SCOPE');
  return configured.length > 0 || registered === undefined ? configured : [registered];
}

/**
 * Returns `JWT_AUDIENCES`. The default is the issuer, so that the application can use the JWT to authenticate there
 * without a secret (RFC 7523).
 */
function jwtAudiences(read: Reader): readonly string[] {
  const given = listIn(read, 'JWT_AUDIENCES', audienceList);
  const issuer = read.optional('ISSUER');
  return given.length > 0 || issuer === undefined ? given : [issuer];
}

function fallbackOf(read: Reader): TokenTarget | undefined {
  const audience = read.optional('TARGET_AUDIENCE') ?? '';
  const scopes = (read.optional('TARGET_SCOPES') ?? '').split(' ').filter((scope) => scope !== '');
  return audience === '' && scopes.length === 0 ? undefined : { audience, scopes, tokenUrl: '' };
}
