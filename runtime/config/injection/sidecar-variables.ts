/** The settings an injected sidecar reads from its environment: one table of variable → configuration, for literals and for the ConfigMap alike. */

import type { Effective } from '../layers.ts';
import { defaultIssuer, realmUrl } from '../schema/oauth-clients.ts';
import type { PlatformConfig } from '../schema/platform.ts';

/** One variable: which configuration it comes from, and how that is written as text. */
export interface SidecarVariable {
  /** Name of the variable and key in the ConfigMap. */
  readonly name: string;
  /** The setting that users change. */
  readonly path: string;
  /** Dotted paths of the values it is made of. */
  readonly paths: (config: PlatformConfig) => readonly string[];
  /** Empty: the variable is not set. */
  readonly value: (config: PlatformConfig) => string;
  /** False where another setting leaves it without effect. */
  readonly isUsed: (config: PlatformConfig) => boolean;
}

/** What the identity provider calls itself. */
export const issuerSetting = derived(
  'ISSUER',
  'identity.issuer',
  ({ identity }) => identity.issuer,
  ({ identity }) => defaultIssuer(identity),
);

/** Where its keys are. */
export const jwksUrlSetting = derived(
  'JWKS_URL',
  'identity.jwksUrl',
  ({ identity }) => identity.jwksUrl,
  endpoint('certs'),
);

/**
 * The settings, in the order of the environment. Lists: audiences as a JSON array (an audience may hold any character), scopes separated by
 * blanks (RFC 6749, section 3.3). What decides a pod's shape (mode, mTLS, the SPIFFE socket) is not here: it is always a literal.
 */
export const sidecarVariables: readonly SidecarVariable[] = Object.freeze([
  setting('KEYCLOAK_URL', ['identity.url'], ({ identity }) => identity.url),
  setting('KEYCLOAK_REALM', ['identity.realm'], ({ identity }) => identity.realm),
  issuerSetting,
  jwksUrlSetting,
  derived('TOKEN_URL', 'tokenExchange.tokenUrl', ({ tokenExchange }) => tokenExchange.tokenUrl, endpoint('token')),
  setting('IDP_CA', ['identity.ca'], ({ identity }) => identity.ca.trim()),
  setting('CLOCK_SKEW_SECONDS', ['identity.clockSkewSeconds'], ({ identity }) => String(identity.clockSkewSeconds)),
  setting('BYPASS_PATHS', ['identity.bypassPaths'], ({ identity }) => JSON.stringify(identity.bypassPaths)),
  setting('INBOUND_PREFLIGHTS', ['identity.corsPreflights'], ({ identity }) =>
    identity.corsPreflights === 'allow' ? 'allow' : '',
  ),
  setting('INBOUND_RESOURCE_METADATA', ['identity.resourceMetadata'], ({ identity }) => identity.resourceMetadata),
  setting('INBOUND_LOGIN_SCOPES', ['identity.loginScopes'], ({ identity }) => jsonList(identity.loginScopes)),
  setting('INBOUND_OPEN_POST_PATHS', ['identity.openPostPaths'], ({ identity }) => jsonList(identity.openPostPaths)),
  setting('CLIENT_AUTH', ['identity.clientAuth'], ({ identity }) => identity.clientAuth),
  setting('ALLOWED_AUDIENCES', ['identity.allowedAudiences'], ({ identity }) => jsonList(identity.allowedAudiences)),
  setting('TARGET_AUDIENCE', ['tokenExchange.audience'], ({ tokenExchange }) => tokenExchange.audience),
  setting('TARGET_SCOPES', ['tokenExchange.scopes'], ({ tokenExchange }) => tokenExchange.scopes.join(' ')),
  setting('ROUTES', ['tokenExchange.routes'], ({ tokenExchange }) => JSON.stringify(tokenExchange.routes)),
  setting('OUTBOUND_TASK_MINUTES', ['identity.taskMinutes'], ({ identity }) =>
    identity.taskMinutes === 0 ? '' : String(identity.taskMinutes),
  ),
  setting('PLAIN_TCP', ['proxy.plainTcp', 'proxy.plainTcpPorts'], ({ proxy }) =>
    proxy.plainTcp === 'allow' ? 'allow' : JSON.stringify(proxy.plainTcpPorts),
  ),
  setting('SPIFFE_TRUST_DOMAIN', ['spiffe.trustDomain'], ({ spiffe }) => spiffe.trustDomain),
  setting('OTEL_EXPORTER_OTLP_ENDPOINT', ['trace.endpoint'], traceEndpoint, hasTraces),
  setting(
    'OTEL_EXPORTER_OTLP_PROTOCOL',
    ['trace.protocol'],
    ({ trace }) => (trace.protocol === 'grpc' ? 'grpc' : 'http/protobuf'),
    hasTraces,
  ),
  setting('OTEL_TRACES_SAMPLER', ['trace.sampling.type'], ({ trace }) => samplers[trace.sampling.type]),
  setting(
    'OTEL_TRACES_SAMPLER_ARG',
    ['trace.sampling.rate'],
    ({ trace }) => String(trace.sampling.rate),
    ({ trace }) => trace.sampling.type === 'probabilistic',
  ),
  setting('TRACE_MAX_SPANS_PER_SECOND', ['trace.maxSpansPerSecond'], ({ trace }) => String(trace.maxSpansPerSecond)),
  setting('TRACE_JOIN_BY_TOKEN', ['trace.joinByToken'], ({ trace }) => String(trace.joinByToken)),
  setting('AUDIT_LINES', ['audit.lines'], ({ audit }) => audit.lines),
  setting('AUDIT_LINES_PER_SECOND', ['audit.linesPerSecond'], ({ audit }) => String(audit.linesPerSecond)),
  setting('AUDIT_USER', ['audit.user'], ({ audit }) => audit.user),
]);

export const platformCollectorVariable = 'TRACE_PLATFORM_ENDPOINT';

/**
 * The collector that an agent may always reach. It is not in the table because it depends on who has set the value: whoever may edit
 * a namespace's defaults or an AgentRuntime must not be able to open a host.
 */
export function platformCollector({ config, origins }: Pick<Effective, 'config' | 'origins'>): SidecarVariable {
  const layer = origins.get('trace.endpoint')?.layer;
  const isOpen = hasTraces(config) && layer !== 'namespace' && layer !== 'agent-runtime';
  return setting(
    platformCollectorVariable,
    ['trace.endpoint', 'trace.sampling.type'],
    isOpen ? traceEndpoint : () => '',
  );
}

export const registeredScopeVariable = 'INBOUND_REGISTERED_SCOPE';

/**
 * What the sidecar names if `identity.loginScopes` is empty. It is not in the table because it comes from the AgentRuntime's status, and
 * a pod must not count as outdated for lacking it.
 */
export function registeredScopeSetting({ registeredScope = '' }: Effective): SidecarVariable {
  return setting(registeredScopeVariable, ['identity.loginScopes'], () => registeredScope);
}

const withoutSpiffe = sidecarVariables.filter(({ name }) => !name.startsWith('SPIFFE_'));

/** The variables that a pod gets. Those for SPIFFE need an identity. */
export function settingsOfPod(hasIdentity: boolean): readonly SidecarVariable[] {
  return hasIdentity ? sidecarVariables : withoutSpiffe;
}

/**
 * The data of the ConfigMap that injected environment refers to. Give it the effective values *without* an AgentRuntime's: the ConfigMap serves
 * a whole namespace, and overrides are literals in the pods they concern. Settings without a value are left out.
 */
export function authBridgeData(effective: Pick<Effective, 'config' | 'origins'>): Readonly<Record<string, string>> {
  const { config } = effective;
  const entries = [...sidecarVariables, platformCollector(effective)].map(
    ({ name, value }) => [name, value(config)] as const,
  );
  // Pods with a ServiceAccount token have that as a literal. A container that restarts in an older pod has no token, and keeps its secret.
  const isShared = (name: string) => name !== 'CLIENT_AUTH' || config.identity.clientAuth !== 'service-account';
  return Object.fromEntries(entries.filter(([name, value]) => value !== '' && isShared(name)));
}

function setting(
  name: string,
  paths: readonly [string, ...string[]],
  value: SidecarVariable['value'],
  isUsed: SidecarVariable['isUsed'] = () => true,
): SidecarVariable {
  return { name, path: paths[0], paths: () => paths, value, isUsed };
}

function hasTraces({ trace }: PlatformConfig): boolean {
  return trace.sampling.type !== 'never';
}

/** A setting that defaults to a URL derived from the identity provider's. */
function derived(
  name: string,
  path: string,
  own: (config: PlatformConfig) => string,
  otherwise: (config: PlatformConfig) => string,
): SidecarVariable {
  return {
    name,
    path,
    isUsed: () => true,
    paths: (config) => {
      if (own(config) !== '') return [path];
      return ['identity.url', config.identity.provider === 'oidc' ? 'identity.provider' : 'identity.realm'];
    },
    value: (config) => own(config) || otherwise(config),
  };
}

function endpoint(name: 'certs' | 'token'): (config: PlatformConfig) => string {
  return ({ identity }) => `${realmUrl(identity)}/protocol/openid-connect/${name}`;
}

function jsonList(values: readonly unknown[]): string {
  return values.length === 0 ? '' : JSON.stringify(values);
}

/** OpenTelemetry's exporters want a URL; an endpoint without a scheme is plain text. */
function traceEndpoint({ trace }: PlatformConfig): string {
  return /^https?:\/\//.test(trace.endpoint) ? trace.endpoint : `http://${trace.endpoint}`;
}

/** OpenTelemetry's sampler names. Only the probabilistic sampler uses `rate`. */
const samplers: Readonly<Record<PlatformConfig['trace']['sampling']['type'], string>> = Object.freeze({
  probabilistic: 'parentbased_traceidratio',
  always: 'always_on',
  never: 'always_off',
});
