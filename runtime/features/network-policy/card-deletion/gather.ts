/**
 * Works out what must happen before an AgentCard is deleted. Its NetworkPolicy is deleted with it, and that must not
 * leave the pods of a deleted workload unrestricted.
 */

import type { AgentCard } from '../../../api/agent-card.ts';
import { kinds } from '../../../api/kinds.ts';
import { operatorPodLabels } from '../../../api/names.ts';
import { namespaceConfig } from '../../../config/merge-cache.ts';
import type { KubeObject, ObserveContext, Plan } from '../../../engine/types.ts';
import { targetOf } from '../../../workload/cards/agent-cards.ts';
import { rowOf, type WorkloadRow } from '../../../workload/kinds.ts';
import { isEverything, selectorOf, selectorText, selects } from '../../../workload/selector.ts';
import { namespaces } from '../../../workload/watches.ts';
import { workloadOf } from '../../../workload/workload.ts';
import { conditionType } from '../desired-policy.ts';
import { awaitedOf, type ObserveOptions } from '../observe.ts';
import { restrictiveRules } from '../policies.ts';
import { policiesOf } from '../watch.ts';
import { classifyPods, closePods } from './outliving-pods.ts';

export type DeletionOptions = Pick<ObserveOptions, 'layers' | 'operatorNamespace'>;

export interface DeletionPlan extends Plan<never> {
  /** If set, the reason why the plan cannot be executed yet. */
  readonly pending?: string;
}

export async function gatherDeletion(
  card: AgentCard,
  context: ObserveContext,
  options: DeletionOptions,
): Promise<DeletionPlan> {
  const { reader } = context;
  const { namespace = '' } = card.metadata;
  const row = targetOf(card) && rowOf(card.spec.targetRef);
  // Nothing can be created in a terminating namespace.
  if (!isDeleted(card) || row === undefined || isDeleted(reader.get(namespaces, { name: namespace }))) return {};
  const own = policiesOf(reader, card);
  if (own.length === 0 && !hadPolicy(card)) return {};
  const target = await readWorkload(card, row, context);
  if (!target.isStaying) return planForPods(card, target, context, options);
  const isAwaited = awaitedOf(own, card, reader).length > 0;
  return isAwaited ? { pending: 'another card has not taken over the policy of this one yet' } : {};
}

async function planForPods(
  card: AgentCard,
  { row, workload, successor }: Awaited<ReturnType<typeof readWorkload>>,
  { reader, live }: ObserveContext,
  { operatorNamespace, layers }: DeletionOptions,
): Promise<DeletionPlan> {
  const selector = workload ? selectorOf(workloadOf(row, workload)) : policiesOf(reader, card)[0]?.spec?.podSelector;
  if (selector === undefined || isEverything(selector)) return {};
  const { namespace = '' } = card.metadata;
  const found = await live.list(kinds.pod, { namespace, labels: selectorText(selector) });
  if (namespace === operatorNamespace && found.some(isOperator)) return {};
  const pods = classifyPods(card, found, successor);
  const { networkPolicy: settings, proxy } = namespaceConfig(layers.lastGood(reader, namespace)).config;
  // The rules are restrictive whatever the verdict was, because the verdict ends with the card.
  const rules = restrictiveRules({ operatorNamespace, settings, metricsPort: proxy.healthPort });
  const plan = closePods(card, selector, pods, rules);
  // A foreground deletion removes a pod's dependents before the pod itself, which would include the new policy. So wait
  // until every pod is terminating and has no foreground finalizer.
  const isEarly = isForeground(workload) && pods.outliving.some((pod) => !isDeleted(pod) || isForeground(pod));
  return isEarly ? { ...plan, pending: 'the pods of the workload are not all being deleted yet' } : plan;
}

/**
 * Reads the workload from the API server, because the garbage collector may delete the card before the cache sees that
 * the workload is gone. `successor` is a newer workload of the same name.
 */
async function readWorkload({ metadata, spec }: AgentCard, row: WorkloadRow, { reader, live }: ObserveContext) {
  const { namespace = '', ownerReferences = [] } = metadata;
  const { kind, name } = spec.targetRef;
  const cached = reader.get(row.watch, { namespace, name });
  const [current] = await live.list(row.watch.kind, { namespace, fields: `metadata.name=${name}` });
  const { uid } = ownerReferences.find((owner) => owner.kind === kind && owner.name === name) ?? cached?.metadata ?? {};
  if (current !== undefined && current.metadata.uid === uid)
    return { row, workload: current, isStaying: !isDeleted(current) };
  return { row, workload: cached?.metadata.uid === uid ? cached : undefined, successor: current, isStaying: false };
}

/**
 * A foreground deletion removes the policy before the card, but the card's condition still shows that it had a policy.
 */
function hadPolicy({ status }: AgentCard): boolean {
  const reason = status?.conditions?.find(({ type }) => type === conditionType)?.reason ?? '';
  return ['Permissive', 'Restrictive', 'ConfigInvalid', 'HostNetwork'].includes(reason);
}

const isDeleted = (object?: KubeObject) => object?.metadata.deletionTimestamp !== undefined;
const isForeground = (object?: KubeObject) => object?.metadata.finalizers?.includes('foregroundDeletion') === true;
const isOperator = ({ metadata }: KubeObject) => selects({ matchLabels: operatorPodLabels }, metadata.labels ?? {});
