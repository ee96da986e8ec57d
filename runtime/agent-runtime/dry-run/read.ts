/** Asks the API server whether a workload's pods could be replaced: a dry run of one new pod, and the quotas for all of them. */

import { kinds } from '../../api/kinds.ts';
import type { Pod, ResourceQuota, ResourceRequirements } from '../../api/kubernetes.ts';
import { annotations, containers } from '../../api/names.ts';
import { componentsOf } from '../../config/injection/components.ts';
import type { LiveReader, ObserveContext } from '../../engine/types.ts';
import type { Enrolment } from '../../workload/enrolment.ts';
import { isRunning } from '../../workload/pods.ts';
import { selectorOf, selectorText } from '../../workload/selector.ts';
import { type Workload, workloadOf } from '../../workload/workload.ts';
import { inForce } from '../configuration.ts';
import { injectionOff } from '../injection-off.ts';
import type { ClusterState } from '../observed.ts';
import { newPod } from './new-pod.ts';
import { usageOf, usageWith } from './pod-usage.ts';
import { addsPodFirst, type Replacement } from './quota.ts';

export type Answer =
  /** Everything but the quotas admits the pod. */
  | { readonly kind: 'admitted'; readonly quotas: readonly ResourceQuota[]; readonly replacement?: Replacement }
  | { readonly kind: 'refused'; readonly refusal: string }
  /** An answer now would not hold for the real pods. */
  | { readonly kind: 'early'; readonly awaited: string }
  /** No dry run is possible here. */
  | { readonly kind: 'unavailable'; readonly why: string };

export interface Question {
  readonly state: ClusterState;
  readonly workload: Workload;
  readonly enrolment: Enrolment;
}

export type Asking = Pick<ObserveContext, 'live' | 'dryRun'>;

/** The roles are older than this operator, or a webhook has side effects. Neither concerns the real pods. */
const noDryRun = /^pods is forbidden: User "[^"]*" cannot create resource "pods"|" does not support dry run$/;
/** Quotas are checked last, so every other admission has passed. */
const quotaFull = /^pods "[^"]*" is forbidden: exceeded quota: /;

export async function readAnswer(question: Question, { live, dryRun }: Asking): Promise<Answer> {
  const { state, workload, enrolment } = question;
  if (!state.hasServiceAccount) return { kind: 'early', awaited: `ServiceAccount ${workload.serviceAccount} exists` };
  // The cache keeps only a part of the template.
  const object = await live.get(workload.row.watch.kind, workload.key);
  if (object?.metadata.uid !== workload.uid) return { kind: 'early', awaited: 'the operator has seen its deletion' };
  const whole = workloadOf(workload.row, object);
  const { created, refusal } = await dryRun(kinds.pod, newPod(whole, enrolment));
  if (refusal !== undefined && noDryRun.test(refusal)) return { kind: 'unavailable', why: refusal };
  if (refusal !== undefined && !quotaFull.test(refusal)) return { kind: 'refused', refusal };
  if (isOfOtherConfiguration(created, question)) {
    return { kind: 'early', awaited: 'every replica of the operator has read the same configuration' };
  }
  const quotas = await readQuotas(workload.namespace, live);
  const replacement = quotas.length === 0 ? undefined : await readReplacement(whole, state, created, live);
  // The pod that is replaced frees its share, unless it has to outlast its successor.
  if (refusal !== undefined && replacement?.addsFirst !== false) return { kind: 'refused', refusal };
  return { kind: 'admitted', quotas, ...(replacement && { replacement }) };
}

/** Another replica may have injected the pod before it saw the change. */
function isOfOtherConfiguration(created: Pod | undefined, { state, enrolment }: Question): boolean {
  const hash = created?.metadata.annotations?.[annotations.configHash];
  const { configuration } = state;
  return configuration.kind === 'usable' && ![undefined, enrolment.configHash, configuration.hash].includes(hash);
}

/** Without the right to list them, the dry run alone decides. */
function readQuotas(namespace: string, live: LiveReader): Promise<readonly ResourceQuota[]> {
  return live.list(kinds.resourceQuota, { namespace }).catch((error: unknown) => {
    if (error instanceof Error && 'status' in error && error.status === 403) return [];
    throw error;
  });
}

/** Pods from before the enrolment are not cached. If a quota refused the new pod, its size follows from a running one. */
async function readReplacement(workload: Workload, state: ClusterState, created: Pod | undefined, live: LiveReader) {
  const { namespace } = workload;
  const pods = (await live.list(kinds.pod, { namespace, labels: selectorText(selectorOf(workload)) })).filter(
    isRunning,
  );
  const [first] = pods;
  if (first === undefined) return undefined;
  return {
    running: pods.map(({ spec }) => usageOf(spec)),
    next: created === undefined ? usageWith(first.spec, sidecarsOf(workload, state)) : usageOf(created.spec),
    addsFirst: addsPodFirst(workload),
  };
}

/** The resources of the injected containers that keep running. */
function sidecarsOf(workload: Workload, state: ClusterState): readonly ResourceRequirements[] {
  const effective = inForce(state.configuration)?.effective;
  if (effective === undefined || injectionOff(state, workload) !== undefined) return [];
  const chosen = componentsOf({ metadata: { labels: workload.templateLabels } }, effective, state.hasCsiDriver);
  return (Object.keys(containers) as (keyof typeof containers)[])
    .filter((name) => name !== 'proxyInit' && chosen.containers[containers[name]].inject)
    .map((name) => effective.config.resources[name]);
}
