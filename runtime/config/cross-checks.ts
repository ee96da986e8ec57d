/** Finds values that are valid alone but break pods together, such as two equal ports or a request above its limit. */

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

/** Two conflicting settings. The message is reported for the one that was set last. */
interface Conflict {
  readonly paths: readonly [string, string];
  message(other: string): string;
}

/**
 * Drops and reports each layer that set the later of two conflicting values. Otherwise Kubernetes would refuse the pods, or Envoy
 * would not start, in every workload of the namespace.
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

/** The AgentRuntime's layer, or a problem if it is invalid or conflicts with the layers below. */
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

/** Each call to that host would be refused: it is never sent in plain HTTP instead. */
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
        `a pod registers a client with a secret, and with identity.clientAuth ${identity.clientAuth} there is none; set clientRegistration.mode: operator; see also ${where}`,
    },
  ];
}

/** The issuer is the audience of the pod's ServiceAccount token. Another could be that of the API server or of a cloud. */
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
