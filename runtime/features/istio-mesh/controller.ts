/** The controller that keeps the namespaces with an AgentRuntime in Istio's ambient mesh. */

import { kinds } from '../../api/kinds.ts';
import { fieldManagers } from '../../api/names.ts';
import { neverInjected } from '../../api/system-namespaces.ts';
import type {
  Controller,
  KubeObject,
  Metrics,
  ObjectMeta,
  ObserveContext,
  Reader,
  Source,
} from '../../engine/types.ts';
import { namespaceOf, trigger } from '../../workload/trigger.ts';
import { agentRuntimes, namespaces } from '../../workload/watches.ts';
import { decide, isEnrolled, isInherited, release } from './decide.ts';

export interface IstioMeshOptions {
  readonly operatorNamespace: string;
  /** The namespaces that this install watches. An empty list means all. */
  readonly watched: readonly string[];
  readonly metrics: Pick<Metrics, 'gauge'>;
}

/** Undefined for a namespace that this install must not change, or that is gone. */
type Observed = { readonly namespace: ObjectMeta; readonly hasAgents: boolean } | undefined;

/** This controller writes no status. The AgentRuntime controller reads the Namespace and reports the result. */
export function createIstioMeshController(options: IstioMeshOptions): Controller<KubeObject, Observed> {
  const { operatorNamespace, watched, metrics } = options;
  // All installs use the same field manager, so the labels on a namespace that is not watched may belong to another
  // install.
  const isManaged = ({ name = '' }: ObjectMeta) =>
    neverInjected(name, operatorNamespace) === undefined && (watched.length === 0 || watched.includes(name));
  return {
    name: 'istiomesh',
    fieldManager: fieldManagers.istioMesh,
    primary: namespaces,
    triggers: [trigger(agentRuntimes, (change) => (change.old && change.now ? [] : [{ name: namespaceOf(change) }]))],
    sources: [namespacesGauge(metrics, (namespace) => isManaged(namespace) && isEnrolled(namespace))],
    wakeOn: 'any',
    observe: async ({ metadata }, context) => (isManaged(metadata) ? await observe(metadata, context) : undefined),
    decide: (observed) => (observed === undefined ? {} : decide(observed.namespace, observed.hasAgents)),
    release: (observed) => (observed === undefined ? {} : release(observed.namespace)),
  };
}

async function observe(cached: ObjectMeta, { reader, live }: ObserveContext): Promise<Observed> {
  const { name = '' } = cached;
  const hasAgents = reader.list(agentRuntimes, { namespace: name }).length > 0;
  if (!hasAgents || !isInherited(cached)) return { namespace: cached, hasAgents };
  // Taking the labels over rewrites all `managedFields`, and the cache keeps only some of them.
  const whole = await live.get(kinds.namespace, { name });
  return whole && { namespace: whole.metadata, hasAgents };
}

/**
 * Registers the gauge of labelled namespaces. It has a value only on the leader, where the returned source is started.
 */
function namespacesGauge(metrics: IstioMeshOptions['metrics'], counts: (namespace: ObjectMeta) => boolean): Source {
  let reader: Reader | undefined;
  metrics.gauge({
    name: 'rossoctl_mesh_namespaces',
    help: 'Namespaces that the operator has labelled for Istio’s ambient mode.',
    collect: (gauge) => {
      if (reader === undefined) gauge.remove({});
      else gauge.set({}, reader.list(namespaces).filter(({ metadata }) => counts(metadata)).length);
    },
  });
  return {
    name: 'istio-mesh-metrics',
    start: (_, from) => {
      reader = from;
      return () => {
        reader = undefined;
      };
    },
  };
}
