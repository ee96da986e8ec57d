/**
 * Finds settings that are each valid but conflict with one another, such as two equal ports or a request above its
 * limit.
 */

import type { AgentRuntime } from '../api/agent-runtime.ts';
import { member } from '../encoding/json.ts';
import { agentRuntimeLayer, fieldOf } from './agent-runtime-layer.ts';
import type { Layer, LayerProblem, Layers } from './layers.ts';
import { mergeLayers } from './merge.ts';
import { problemOf } from './problem.ts';
import { providerOf } from './providers.ts';
import { isAbove } from './quantity.ts';
import type { PartialConfig, PlatformConfig } from './schema/platform.ts';

export interface CrossChecked {
  readonly config: readonly Layer<PartialConfig>[];
  readonly problems: readonly LayerProblem[];
}

/**
 * Two conflicting settings. The conflict is reported on the setting from the higher layer, and `message` is given the
 * path and source of the other.
 */
interface Conflict {
  readonly paths: readonly [string, string];
  message(other: string): string;
}

/**
 * Drops each layer that causes a conflict with itself or a lower layer, and reports it as a problem. If such a layer
 * were used, Kubernetes would reject the pods or Envoy would fail to start, in every workload of the namespace.
 */
export function crossCheck(config: readonly Layer<PartialConfig>[]): CrossChecked {
  const effective = mergeLayers({ config, gates: [], problems: [], warnings: [] });
  const rank = (path: string) => config.findIndex(({ source }) => source === effective.origins.get(path));
  for (const conflict of conflictRules.flatMap((of) => of(effective.config))) {
    const [a, b] = conflict.paths;
    const [path, other] = rank(a) >= rank(b) ? [a, b] : [b, a];
    const layer = config[rank(path)];
    if (layer === undefined) continue;
    const message = conflict.message(`${other} (${effective.origins.get(other)?.where})`);
    const rest = crossCheck(config.filter((each) => each !== layer));
    const at = layer.source.layer === 'agent-runtime' ? fieldOf(path) : path;
    return { config: rest.config, problems: [problemOf(layer.source, [{ path: at, message }]), ...rest.problems] };
  }
  return { config, problems: [] };
}

/** Returns the AgentRuntime's layer, or a problem if that layer is invalid or conflicts with the layers below it. */
export function agentRuntimeOver(layers: Layers, runtime: AgentRuntime): Layer<PartialConfig> | LayerProblem {
  const own = agentRuntimeLayer(runtime);
  if ('message' in own || (own.values.mtls ?? own.values.identity?.provider) === undefined) return own;
  return crossCheck([...layers.config, own]).problems.find(({ source }) => source === own.source) ?? own;
}

const conflictRules: readonly ((config: PlatformConfig) => readonly Conflict[])[] = [
  portConflicts,
  limitConflicts,
  boundConflicts,
  mtlsConflicts,
  registrationConflicts,
  tokenAudienceConflicts,
  providerConflicts,
];

function portConflicts({ proxy }: PlatformConfig): readonly Conflict[] {
  const { outboundPort, inboundPort, adminPort, healthPort } = proxy;
  const ports = Object.entries({ outboundPort, inboundPort, adminPort, healthPort });
  return ports.flatMap(([name, port], i) =>
    ports
      .slice(i + 1)
      .filter(([, other]) => other === port)
      .map(([other]) => ({
        paths: [`proxy.${name}`, `proxy.${other}`] as const,
        message: (where: string) => `${port} is also ${where}; each needs a port of its own`,
      })),
  );
}

function limitConflicts({ resources }: PlatformConfig): readonly Conflict[] {
  return Object.entries(resources).flatMap(([component, { requests, limits }]) =>
    Object.entries(requests).flatMap(([name, request]) => {
      const limit = limits[name];
      if (limit === undefined || !isAbove(request, limit)) return [];
      const section = `resources.${component}`;
      return [
        {
          paths: [`${section}.requests.${name}`, `${section}.limits.${name}`] as const,
          message: (where: string) => `the request ${request} is above the limit ${limit}; see also ${where}`,
        },
      ];
    }),
  );
}

function boundConflicts({ sidecarResources: { min, max } }: PlatformConfig): readonly Conflict[] {
  return (['cpu', 'memory'] as const)
    .filter((name) => isAbove(min[name], max[name]))
    .map((name) => ({
      paths: [`sidecarResources.min.${name}`, `sidecarResources.max.${name}`],
      message: (where) => `the minimum ${min[name]} is above the maximum ${max[name]}; see also ${where}`,
    }));
}

/**
 * A route that requires mTLS never falls back to plain HTTP, so with mTLS disabled every call to its host would be
 * refused.
 */
function mtlsConflicts({ mtls, tokenExchange }: PlatformConfig): readonly Conflict[] {
  const at = tokenExchange.routes.findIndex((route) => route.mtls === 'required');
  if (mtls.mode !== 'disabled' || at === -1) return [];
  return [
    {
      paths: ['mtls.mode', 'tokenExchange.routes'],
      message: (where) => `tokenExchange.routes[${at}].mtls is required, and mtls.mode is disabled; see also ${where}`,
    },
  ];
}

function registrationConflicts({ identity, clientRegistration }: PlatformConfig): readonly Conflict[] {
  if (clientRegistration.mode !== 'sidecar' || identity.clientAuth === 'client-secret') return [];
  return [
    {
      paths: ['clientRegistration.mode', 'identity.clientAuth'],
      message: (where) =>
        `a pod registers a client with a secret, but identity.clientAuth ${identity.clientAuth} uses no secret; set clientRegistration.mode: operator; see also ${where}`,
    },
  ];
}

/**
 * The issuer becomes the audience of the pod's ServiceAccount token. It must be a Keycloak realm, because an arbitrary
 * audience could make the token valid for the API server or a cloud provider.
 */
function tokenAudienceConflicts({ identity }: PlatformConfig): readonly Conflict[] {
  const { clientAuth, issuer } = identity;
  if (clientAuth !== 'service-account' || issuer === '' || /\/realms\/[^/]+$/.test(issuer)) return [];
  return [
    {
      paths: ['identity.issuer', 'identity.clientAuth'],
      message: (where) =>
        `a ServiceAccount token is issued only for a realm of Keycloak, so identity.issuer must end in /realms/NAME; see also ${where}`,
    },
  ];
}

function providerConflicts(config: PlatformConfig): readonly Conflict[] {
  const { identity } = config;
  return providerOf(identity).requiredSettings.flatMap(({ path, equals, holds }): readonly Conflict[] => {
    const value = member(config, ...path.split('.'));
    if (equals === undefined ? value !== '' : value === equals) return [];
    const remedy = `with identity.provider ${identity.provider}, set ${path} to ${equals ?? holds}`;
    return [{ paths: ['identity.provider', path], message: (where) => `${remedy}; see also ${where}` }];
  });
}
