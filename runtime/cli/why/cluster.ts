/**
 * Reads the agents, their Services and their configuration for `rossoctl why`, as far as the user's permissions allow.
 */

import type { AgentRuntime } from '../../api/agent-runtime.ts';
import type { AgentKey } from '../../api/fleet.ts';
import { kinds } from '../../api/kinds.ts';
import type { ConfigMap, Pod, Service } from '../../api/kubernetes.ts';
import { labels } from '../../api/names.ts';
import type { Effective } from '../../config/layers.ts';
import { memoized, runtimeConfig } from '../../config/merge-cache.ts';
import { layersOf } from '../../config/namespace-layers.ts';
import { type ClusterView, podsByRuntime } from '../../diagnosis/agent-states.ts';
import { refusalRemedy } from '../../diagnosis/meanings/refusals.ts';
import { remedyFor } from '../../diagnosis/remedies/remedy.ts';
import type { RefusedCall, RemedyView } from '../../diagnosis/remedies/view.ts';
import { authorityOf } from '../../encoding/authority.ts';
import { liveReader } from '../../engine/client/client.ts';
import { selects } from '../../workload/services.ts';
import { readPlatformConfigMaps } from '../cluster/configuration.ts';
import { ifForbidden } from '../cluster/connection.ts';
import { findOperatorNamespace } from '../cluster/operator-namespace.ts';
import { listView } from '../cluster/status-read.ts';
import { withProgress } from '../progress.ts';
import type { WhyContext } from './context.ts';

export interface Cluster extends RemedyView {
  readonly view: ClusterView;
  /** The only namespace that could be read, or undefined if all were read. */
  readonly onlyNamespace: string | undefined;
  readonly services: readonly Service[];
  readonly podsOf: (runtime: AgentRuntime) => readonly Pod[];
  /** The agents whose pods the Service selects. */
  readonly agentsBehind: (service: Service) => readonly AgentRuntime[];
  /** Returns the agent's effective configuration, or the reason why it is unknown. */
  readonly settingsOf: (runtime: AgentRuntime) => Effective | { readonly message: string };
}

/** Reads all namespaces, because callers can be anywhere. If that is forbidden, reads only the namespace `home`. */
export function readCluster(context: WhyContext, home: string | undefined): Promise<Cluster> {
  const reading = read(context, undefined, home).catch((error: unknown) => {
    if (home === undefined) throw error;
    return read(context, ifForbidden(home)(error), home);
  });
  return withProgress(context.terminal, 'reading the cluster', reading);
}

async function read(context: WhyContext, namespace: string | undefined, home: string | undefined): Promise<Cluster> {
  const reader = liveReader(context.api.client);
  const operatorNamespace = context.operatorNamespace ?? (await findOperatorNamespace(context.api.client, home));
  const [view, services, configMaps] = await Promise.all([
    listView({ reader, namespace }),
    reader.list(kinds.service, { namespace }).catch(ifForbidden([])),
    Promise.all([
      readPlatformConfigMaps(reader, operatorNamespace),
      reader.list(kinds.configMap, { namespace, labels: `${labels.defaults}=true` }),
    ]).then((lists) => lists.flat(), ifForbidden(undefined)),
  ]);
  const settingsOf = settingsReader(configMaps, operatorNamespace);
  const configOf = (runtime: AgentRuntime): Effective | undefined => {
    const settings = settingsOf(runtime);
    return 'message' in settings ? undefined : settings;
  };
  const found = { view, runtimes: view.runtimes, onlyNamespace: namespace, services };
  return { ...found, ...serviceFinder(view, services), settingsOf, configOf };
}

function settingsReader(
  configMaps: readonly ConfigMap[] | undefined,
  operatorNamespace: string,
): Cluster['settingsOf'] {
  if (configMaps === undefined) return () => ({ message: 'you may not read its ConfigMaps' });
  const layersIn = memoized(new Map(), (namespace: string) => layersOf({ operatorNamespace, namespace, configMaps }));
  return (runtime) => {
    const layers = layersIn(runtime.metadata.namespace ?? '');
    return layers.problems[0] ?? runtimeConfig(layers, runtime);
  };
}

function serviceFinder(
  view: ClusterView,
  services: readonly Service[],
): Pick<Cluster, 'podsOf' | 'agentsBehind' | 'agentAt'> {
  const pods = podsByRuntime(view);
  const podsOf = (runtime: AgentRuntime): readonly Pod[] => pods.get(runtime) ?? [];
  const agentsBehind = (service: Service): readonly AgentRuntime[] =>
    view.runtimes.filter((runtime) => {
      if (runtime.metadata.namespace !== service.metadata.namespace) return false;
      if (podsOf(runtime).length === 0) return service.metadata.name === runtime.spec.targetRef.name;
      return podsOf(runtime).some((pod) => selects(service, pod.metadata.labels ?? {}));
    });
  const agentAt = (host: string, from: string): AgentKey | undefined => {
    const { name, namespace = from } = serviceOf(host) ?? {};
    const service = services.find(({ metadata }) => metadata.name === name && metadata.namespace === namespace);
    const [first, second] = service === undefined ? [] : agentsBehind(service);
    return first === undefined || second !== undefined ? undefined : keyOf(first);
  };
  return { podsOf, agentsBehind, agentAt };
}

/** Parses NAME, NAME.NAMESPACE, or NAME.NAMESPACE.svc with any cluster domain. */
export function serviceOf(host: string): { readonly name: string; readonly namespace: string | undefined } | undefined {
  const [, name, namespace] = /^([^.]+)(?:\.([^.]+)(?:\.svc(?:\..*)?)?)?\.?$/.exec(host) ?? [];
  return name === undefined ? undefined : { name, namespace };
}

export function keyOf({ metadata: { namespace = '', name = '' } }: AgentRuntime): AgentKey {
  return { namespace, name };
}

/** Removes the port, which targets from Envoy's access log include. */
export function hostOf(target: string): string {
  return authorityOf(target)?.host ?? target;
}

/**
 * Returns the CLI's own remedy, unless that is only the generic text. Then the operator's remedy, `reported`, is
 * preferred, because the operator can read configuration that the user may not.
 */
export function bestRemedy(call: RefusedCall, cluster: Cluster, reported: string | undefined): string | undefined {
  const own = remedyFor({ ...call, target: hostOf(call.target) }, cluster);
  return own === refusalRemedy(call.direction, call.reason) ? (reported ?? own) : own;
}
