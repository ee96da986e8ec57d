/**
 * The table of the environment variables that carry settings to a sidecar. Each row says how the value is computed from the
 * configuration and whether a running sidecar can take a new value. Injection, the namespace's ConfigMap, the stream to the sidecars and
 * the generated reference are all derived from this table.
 */

import type { Effective } from '../layers.ts';
import { defaultIssuer, providerOf, realmUrl } from '../providers.ts';
import type { PlatformConfig } from '../schema/platform.ts';

/** A row of the table. */
interface VariableRow {
  /** The name of the variable, which is also its key in the ConfigMap. */
  readonly name: string;
  /** The dotted path of the setting that users change. */
  readonly path: string;
  /** Further settings that the value can depend on. */
  readonly otherPaths?: readonly string[];
  /**
   * The lowest `sidecarLevel` at which a running sidecar takes a new value. A variable that is added after a release needs the next
   * level. Without `since`, a change needs a new pod.
   */
  readonly since?: number;
  /** The variable names the identity provider or how the pod authenticates there. A running pod takes all of these or none. */
  readonly isOfClient?: true;
  /** The variable says who may call the agent or whom it may call. It is sent even when other settings are invalid or refused. */
  readonly isAccess?: true;
  /** A pod template that an older release injected may lack the variable and is still accepted. Set this on every new row. */
  readonly mayBeAbsent?: true;
  /** Encodes the value. An empty string leaves the variable unset. Rows without it are computed elsewhere, as their comments say. */
  readonly value?: (config: PlatformConfig) => string;
  /** The settings that the value comes from in this configuration. Default: `path` and `otherPaths`. */
  readonly paths?: (config: PlatformConfig) => readonly string[];
  /** Returns false if another setting leaves the variable without effect. Default: always true. */
  readonly isUsed?: (config: PlatformConfig) => boolean;
}

/** A variable whose value can be computed from the configuration. */
export type SidecarVariable = Required<Pick<VariableRow, 'name' | 'path' | 'value' | 'paths' | 'isUsed'>>;

const platformCollectorVariable = 'TRACE_PLATFORM_ENDPOINT';
const registeredScopeVariable = 'INBOUND_REGISTERED_SCOPE';

const issuerRow = identityUrlRow(
  'ISSUER',
  'identity.issuer',
  ({ identity }) => identity.issuer,
  ({ identity }) => defaultIssuer(identity),
);
const jwksUrlRow = identityUrlRow(
  'JWKS_URL',
  'identity.jwksUrl',
  ({ identity }) => identity.jwksUrl,
  realmEndpoint('certs'),
);

/**
 * The rows are in the order of the container's environment. Lists are JSON arrays, because an audience may contain any character. Only
 * `TARGET_SCOPES` is separated by spaces (RFC 6749, section 3.3).
 */
export const variableTable: readonly VariableRow[] = Object.freeze<VariableRow[]>([
  // The value depends on whether the pod has a SPIFFE identity, so the container builder and `wanted-settings.ts` compute it.
  { name: 'MTLS_MODE', path: 'mtls.mode', since: 1 },
  { name: 'KEYCLOAK_URL', path: 'identity.url', since: 1, isOfClient: true, value: ({ identity }) => identity.url },
  {
    name: 'KEYCLOAK_REALM',
    path: 'identity.realm',
    since: 1,
    isOfClient: true,
    value: ({ identity }) => identity.realm,
  },
  issuerRow,
  jwksUrlRow,
  identityUrlRow(
    'TOKEN_URL',
    'tokenExchange.tokenUrl',
    ({ tokenExchange }) => tokenExchange.tokenUrl,
    realmEndpoint('token'),
  ),
  { name: 'IDP_CA', path: 'identity.ca', since: 1, isOfClient: true, value: ({ identity }) => identity.ca.trim() },
  {
    name: 'CLOCK_SKEW_SECONDS',
    path: 'identity.clockSkewSeconds',
    since: 1,
    value: ({ identity }) => String(identity.clockSkewSeconds),
  },
  {
    name: 'BYPASS_PATHS',
    path: 'identity.bypassPaths',
    since: 1,
    isAccess: true,
    value: ({ identity }) => JSON.stringify(identity.bypassPaths),
  },
  {
    name: 'INBOUND_PREFLIGHTS',
    path: 'identity.corsPreflights',
    since: 1,
    isAccess: true,
    mayBeAbsent: true,
    value: ({ identity }) => (identity.corsPreflights === 'allow' ? 'allow' : ''),
  },
  {
    name: 'INBOUND_RESOURCE_METADATA',
    path: 'identity.resourceMetadata',
    since: 1,
    mayBeAbsent: true,
    value: ({ identity }) => identity.resourceMetadata,
  },
  {
    name: 'INBOUND_LOGIN_SCOPES',
    path: 'identity.loginScopes',
    since: 2,
    mayBeAbsent: true,
    value: ({ identity }) => jsonList(identity.loginScopes),
  },
  // Computed by `registeredScopeSetting`.
  { name: registeredScopeVariable, path: 'identity.loginScopes', since: 2, mayBeAbsent: true },
  {
    name: 'INBOUND_OPEN_POST_PATHS',
    path: 'identity.openPostPaths',
    since: 2,
    isAccess: true,
    mayBeAbsent: true,
    value: ({ identity }) => jsonList(identity.openPostPaths),
  },
  {
    name: 'CLIENT_AUTH',
    path: 'identity.clientAuth',
    since: 1,
    isOfClient: true,
    value: ({ identity }) => identity.clientAuth,
  },
  {
    name: 'ALLOWED_AUDIENCES',
    path: 'identity.allowedAudiences',
    since: 1,
    isAccess: true,
    value: ({ identity }) => jsonList(identity.allowedAudiences),
  },
  {
    name: 'TARGET_AUDIENCE',
    path: 'tokenExchange.audience',
    since: 1,
    isAccess: true,
    value: ({ tokenExchange }) => tokenExchange.audience,
  },
  {
    name: 'TARGET_SCOPES',
    path: 'tokenExchange.scopes',
    since: 1,
    isAccess: true,
    value: ({ tokenExchange }) => tokenExchange.scopes.join(' '),
  },
  {
    name: 'ROUTES',
    path: 'tokenExchange.routes',
    since: 1,
    isAccess: true,
    value: ({ tokenExchange }) => JSON.stringify(tokenExchange.routes),
  },
  {
    name: 'OUTBOUND_TASK_MINUTES',
    path: 'identity.taskMinutes',
    since: 2,
    isAccess: true,
    mayBeAbsent: true,
    value: ({ identity }) => (identity.taskMinutes === 0 ? '' : String(identity.taskMinutes)),
  },
  {
    name: 'PLAIN_TCP',
    path: 'proxy.plainTcp',
    otherPaths: ['proxy.plainTcpPorts'],
    since: 1,
    isAccess: true,
    value: ({ proxy }) => (proxy.plainTcp === 'allow' ? 'allow' : JSON.stringify(proxy.plainTcpPorts)),
  },
  // Not live: if SPIRE does not serve the new domain, a rollout stops at the first pod, but a live change would break every pod at once.
  { name: 'SPIFFE_TRUST_DOMAIN', path: 'spiffe.trustDomain', value: ({ spiffe }) => spiffe.trustDomain },
  { name: 'OTEL_EXPORTER_OTLP_ENDPOINT', path: 'trace.endpoint', since: 1, value: traceEndpoint, isUsed: hasTraces },
  {
    name: 'OTEL_EXPORTER_OTLP_PROTOCOL',
    path: 'trace.protocol',
    since: 1,
    value: ({ trace }) => (trace.protocol === 'grpc' ? 'grpc' : 'http/protobuf'),
    isUsed: hasTraces,
  },
  {
    name: 'OTEL_TRACES_SAMPLER',
    path: 'trace.sampling.type',
    since: 1,
    value: ({ trace }) => samplers[trace.sampling.type],
  },
  {
    name: 'OTEL_TRACES_SAMPLER_ARG',
    path: 'trace.sampling.rate',
    since: 1,
    value: ({ trace }) => String(trace.sampling.rate),
    isUsed: ({ trace }) => trace.sampling.type === 'probabilistic',
  },
  {
    name: 'TRACE_MAX_SPANS_PER_SECOND',
    path: 'trace.maxSpansPerSecond',
    since: 1,
    mayBeAbsent: true,
    value: ({ trace }) => String(trace.maxSpansPerSecond),
  },
  {
    name: 'TRACE_JOIN_BY_TOKEN',
    path: 'trace.joinByToken',
    since: 1,
    mayBeAbsent: true,
    value: ({ trace }) => String(trace.joinByToken),
  },
  // Computed by `platformCollector`.
  { name: platformCollectorVariable, path: 'trace.endpoint', since: 1, mayBeAbsent: true },
  { name: 'AUDIT_LINES', path: 'audit.lines', since: 1, mayBeAbsent: true, value: ({ audit }) => audit.lines },
  {
    name: 'AUDIT_LINES_PER_SECOND',
    path: 'audit.linesPerSecond',
    since: 1,
    mayBeAbsent: true,
    value: ({ audit }) => String(audit.linesPerSecond),
  },
  { name: 'AUDIT_USER', path: 'audit.user', since: 1, mayBeAbsent: true, value: ({ audit }) => audit.user },
]);

/** The rows that have a `value`. A pod gets each of them as a literal or as a reference to the namespace's ConfigMap. */
export const sidecarVariables: readonly SidecarVariable[] = Object.freeze(
  variableTable.flatMap(({ value, ...row }) => (value === undefined ? [] : [withDefaults({ ...row, value })])),
);

export const issuerSetting: SidecarVariable = withDefaults(issuerRow);
export const jwksUrlSetting: SidecarVariable = withDefaults(jwksUrlRow);

export const clientVariables: readonly string[] = namesWhere(({ isOfClient }) => isOfClient);
export const accessVariables: readonly string[] = namesWhere(({ isAccess }) => isAccess);
export const mayBeAbsentVariables: readonly string[] = namesWhere(({ mayBeAbsent }) => mayBeAbsent);

/** The variables that a running sidecar of this release takes from the operator, in the order of its settings page. */
export const liveVariables: readonly string[] = [
  ...new Set(['MTLS_MODE', ...clientVariables, ...namesWhere(({ since }) => since !== undefined)]),
];

/**
 * Returns the variable for the trace collector that an agent may always reach. It is empty if a namespace's defaults or an AgentRuntime
 * chose the endpoint, because the people who can edit those must not be able to open a path to a host of their choice.
 */
export function platformCollector({ config, origins }: Pick<Effective, 'config' | 'origins'>): SidecarVariable {
  const layer = origins.get('trace.endpoint')?.layer;
  const isOpen = hasTraces(config) && layer !== 'namespace' && layer !== 'agent-runtime';
  return withDefaults({
    name: platformCollectorVariable,
    path: 'trace.endpoint',
    otherPaths: ['trace.sampling.type'],
    value: isOpen ? traceEndpoint : () => '',
  });
}

/**
 * Returns the variable for the scope that a 401 response names when `identity.loginScopes` is empty. The value comes from the
 * AgentRuntime's status. It is not among `sidecarVariables`, so that a pod does not count as outdated for lacking it.
 */
export function registeredScopeSetting({ registeredScope = '' }: Effective): SidecarVariable {
  return withDefaults({ name: registeredScopeVariable, path: 'identity.loginScopes', value: () => registeredScope });
}

const withoutSpiffe = sidecarVariables.filter(({ name }) => !name.startsWith('SPIFFE_'));

/** Returns the variables that a pod gets. Only a pod with a SPIFFE identity gets the `SPIFFE_*` variables. */
export function settingsOfPod(hasIdentity: boolean): readonly SidecarVariable[] {
  return hasIdentity ? sidecarVariables : withoutSpiffe;
}

/**
 * Returns the data of the ConfigMap that the injected variables refer to, without empty values. Pass the configuration of the namespace,
 * not that of an AgentRuntime: the ConfigMap serves all pods of the namespace, and an AgentRuntime's overrides are literals in its pods.
 */
export function authBridgeData(effective: Pick<Effective, 'config' | 'origins'>): Readonly<Record<string, string>> {
  const { config } = effective;
  const entries = [...sidecarVariables, platformCollector(effective)].map(
    ({ name, value }) => [name, value(config)] as const,
  );
  // `service-account` is only ever a literal, in pods that mount a ServiceAccount token. An older pod has no such token, so a container
  // that restarts there must not read this value from the ConfigMap. It keeps using its client secret.
  const isShared = (name: string) => name !== 'CLIENT_AUTH' || config.identity.clientAuth !== 'service-account';
  return Object.fromEntries(entries.filter(([name, value]) => value !== '' && isShared(name)));
}

type ComputedRow = VariableRow & Pick<SidecarVariable, 'value'>;

function withDefaults({
  name,
  path,
  otherPaths = [],
  value,
  paths,
  isUsed = () => true,
}: ComputedRow): SidecarVariable {
  const allPaths = [path, ...otherPaths];
  return { name, path, value, paths: paths ?? (() => allPaths), isUsed };
}

function namesWhere(matches: (row: VariableRow) => boolean | undefined): readonly string[] {
  return variableTable.filter(matches).map(({ name }) => name);
}

/** Returns the row for a URL of the identity provider. Unless the URL is set explicitly, it is derived from `identity.url`. */
function identityUrlRow(
  name: string,
  path: string,
  explicit: (config: PlatformConfig) => string,
  derived: (config: PlatformConfig) => string,
): ComputedRow {
  return {
    name,
    path,
    otherPaths: ['identity.url', 'identity.realm', 'identity.provider'],
    since: 1,
    isOfClient: true,
    value: (config) => explicit(config) || derived(config),
    paths: (config) => {
      if (explicit(config) !== '') return [path];
      return ['identity.url', providerOf(config.identity).hasRealms ? 'identity.realm' : 'identity.provider'];
    },
  };
}

function realmEndpoint(name: 'certs' | 'token'): (config: PlatformConfig) => string {
  return ({ identity }) => `${realmUrl(identity)}/protocol/openid-connect/${name}`;
}

function hasTraces({ trace }: PlatformConfig): boolean {
  return trace.sampling.type !== 'never';
}

function jsonList(values: readonly unknown[]): string {
  return values.length === 0 ? '' : JSON.stringify(values);
}

/** OpenTelemetry's exporters need a URL, so an endpoint without a scheme gets `http://`. */
function traceEndpoint({ trace }: PlatformConfig): string {
  return /^https?:\/\//.test(trace.endpoint) ? trace.endpoint : `http://${trace.endpoint}`;
}

/** OpenTelemetry's name for each sampling type. */
const samplers: Readonly<Record<PlatformConfig['trace']['sampling']['type'], string>> = Object.freeze({
  probabilistic: 'parentbased_traceidratio',
  always: 'always_on',
  never: 'always_off',
});
