/**
 * Applies the AgentRuntimes and AgentCards that the manifests deliver in a ConfigMap, and records the result for each.
 * `runtime/api/carried-resources.ts` explains why they are delivered this way.
 */

import { carriedIn, resultsIn } from '../../api/carried-resources.ts';
import { kinds } from '../../api/kinds.ts';
import type { ConfigMap } from '../../api/kubernetes.ts';
import { configMaps, fieldManagers, labels, managedBy } from '../../api/names.ts';
import { canonicalJson } from '../../encoding/canonical-json.ts';
import type { Change, Clock, Controller, Fragment, KubeObject, Plan, Watch } from '../../engine/types.ts';
import { agentCards } from '../../workload/cards/agent-cards.ts';
import { workloadRows } from '../../workload/kinds.ts';
import { awaitsEnrolment } from '../../workload/scheduling-gate.ts';
import { trigger } from '../../workload/trigger.ts';
import { agentRuntimes } from '../../workload/watches.ts';
import { workloadOf } from '../../workload/workload.ts';
import { type Delivery, observeDeliveries } from './observe.ts';

interface Observed {
  readonly carrier: ConfigMap;
  /** Undefined if the ConfigMap is malformed, which `rossoctl status` reports. */
  readonly deliveries: readonly Delivery[] | undefined;
}

const { carried, carriedResults } = configMaps;

/**
 * The controller never deletes anything. Like `kubectl apply`, it leaves a resource in place when the manifests no
 * longer contain it.
 */
export function createCarriedResourcesController(namespace: string, clock: Clock): Controller<ConfigMap, Observed> {
  const own = { kind: kinds.configMap, namespace };
  const results: Watch<ConfigMap> = { id: 'carried-results-configmap', name: carriedResults.name, ...own };
  const wakeIf = (isRelevant: boolean) => (isRelevant ? [{ namespace, name: carried.name }] : []);
  const ifDeleted = ({ now }: Change) => wakeIf(now === undefined);
  return {
    name: 'carried-resources',
    fieldManager: fieldManagers.carriedResources,
    primary: { id: 'carried-configmap', name: carried.name, ...own },
    optional: workloadRows.map(({ watch }) => watch),
    hints: [agentCards as Watch],
    reads: [agentCards as Watch],
    triggers: [
      trigger(results, ifDeleted),
      trigger(agentRuntimes, ifDeleted),
      ...workloadRows.map((row) => {
        const waits = (object: KubeObject | undefined) =>
          object !== undefined && awaitsEnrolment(workloadOf(row, object));
        return trigger(row.watch, ({ old, now }) => wakeIf(waits(now) && !waits(old)));
      }),
    ],
    wakeOn: 'any',
    observe: async (carrier, context) => {
      const content = carriedIn(carrier);
      if ('problem' in content) return { carrier, deliveries: undefined };
      const known = resultsIn(context.reader.get(results, { namespace, name: carriedResults.name }));
      return { carrier, deliveries: await observeDeliveries(content, known, context, clock.now()) };
    },
    decide,
  };
}

/** The results are written last, so they never record a resource that was not applied. */
function decide({ carrier, deliveries }: Observed): Plan {
  if (deliveries === undefined) return {};
  const fragments = deliveries.flatMap(({ fragment }) => fragment ?? []);
  // Cards are applied first. Otherwise the operator would generate a card of its own as soon as the agent is enrolled.
  const isCard = ({ kind }: Fragment) => Number(kind.kind === kinds.agentCard.kind);
  const apply = [...fragments.toSorted((a, b) => isCard(b) - isCard(a)), resultsFragment(carrier, deliveries)];
  if (deliveries.some(({ result }) => result === undefined || result.isPassing === true))
    return { apply, afterMs: 1_000 };
  // Refused resources are retried on a timer, because no watch reports that a missing namespace or role has appeared.
  return deliveries.some(({ result }) => result?.refusal !== undefined) ? { apply, afterMs: 10_000 } : { apply };
}

function resultsFragment(
  { metadata: { namespace = '', uid = '' } }: ConfigMap,
  deliveries: readonly Delivery[],
): Fragment {
  const { apiVersion, kind } = kinds.configMap;
  const recorded = deliveries.flatMap(({ key, result }) => (result === undefined ? [] : [[key, result] as const]));
  const metadata = {
    namespace,
    name: carriedResults.name,
    labels: { [labels.managedBy]: managedBy },
    ownerReferences: [{ apiVersion, kind, name: carried.name, uid }],
  };
  const data = { [carriedResults.key]: canonicalJson(Object.fromEntries(recorded)) };
  return { kind: kinds.configMap, body: { apiVersion, kind, metadata, data } };
}
