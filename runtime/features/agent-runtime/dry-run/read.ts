/**
 * Asks the API server whether a workload's pods could be replaced. It creates one new pod as a dry run, and reads the
 * quotas that all new pods must fit.
 */

import { kinds } from '../../../api/kinds.ts';
import type { Pod, ResourceQuota, ResourceRequirements } from '../../../api/kubernetes.ts';
import { annotations, containers } from '../../../api/names.ts';
import { componentsOf } from '../../../config/injection/components.ts';
import { plainText } from '../../../encoding/plain-text.ts';
import type { LiveReader, ObserveContext } from '../../../engine/types.ts';
import type { Enrolment } from '../../../workload/enrolment.ts';
import { isRunning } from '../../../workload/pods.ts';
import { selectorOf, selectorText } from '../../../workload/selector.ts';
import { type Workload, workloadOf } from '../../../workload/workload.ts';
import { inForce } from '../configuration.ts';
import { injectionOff } from '../injection-off.ts';
import type { ClusterState } from '../observed.ts';
import { newPod } from './new-pod.ts';
import { corrected, type PodUsage, usageOf, usageWith } from './pod-usage.ts';
import { exceededQuota, type Replacement } from './quota.ts';

export type DryRunResult =
  /** The pod passed admission. The caller must still check that the whole rollout fits the quotas. */
  | { readonly kind: 'admitted'; readonly quotas: readonly ResourceQuota[]; readonly replacement?: Replacement }
  | { readonly kind: 'refused'; readonly refusal: string }
  /**
   * It is too early for a result that would hold for the real pods. `awaited` is a clause that says what has to happen
   * first.
   */
  | { readonly kind: 'early'; readonly awaited: string }
  /** This cluster does not allow the dry run. */
  | { readonly kind: 'unavailable'; readonly why: string };

export interface DryRunRequest {
  readonly state: ClusterState;
  readonly workload: Workload;
  readonly enrolment: Enrolment;
}

export type DryRunClient = Pick<ObserveContext, 'live' | 'dryRun'>;

/**
 * Matches refusals that concern only the dry run and not real pods: the operator's roles are from an older release, or
 * a webhook has side effects.
 */
const noDryRun = /^pods is forbidden: User "[^"]*" cannot create resource "pods"|" does not support dry run$/;

export async function readDryRun(request: DryRunRequest, { live, dryRun }: DryRunClient): Promise<DryRunResult> {
  const { state, workload, enrolment } = request;
  if (!state.hasServiceAccount) return { kind: 'early', awaited: `ServiceAccount ${workload.serviceAccount} exists` };
  // The cache keeps only a part of the template.
  const object = await live.get(workload.row.watch.kind, workload.key);
  if (object?.metadata.uid !== workload.uid) return { kind: 'early', awaited: 'the operator has seen its deletion' };
  const whole = workloadOf(workload.row, object);
  const { created, refusal, failure } = await dryRun(kinds.pod, newPod(whole, enrolment));
  if (failure !== undefined) {
    return { kind: 'early', awaited: `the API server completes a dry run of a new one (${plainText(failure, 300)})` };
  }
  if (refusal !== undefined) return readAfterRefusal(refusal, whole, state, live);
  if (isOfOtherConfiguration(created, request)) {
    return { kind: 'early', awaited: 'every replica of the operator has read the same configuration' };
  }
  const quotas = await readQuotas(workload.namespace, live);
  const running = quotas.length === 0 ? [] : await readRunning(whole, live);
  if (running[0] === undefined) return { kind: 'admitted', quotas };
  const next = created === undefined ? usageWith(running[0].spec, sidecarsOf(whole, state)) : usageOf(created.spec);
  return { kind: 'admitted', quotas, replacement: { running, next, addsFirst: whole.row.addsPodFirst(whole.object) } };
}

/**
 * Quotas are checked last, so a pod that exceeds one has passed all other admission. It may still fit once a running
 * pod is gone. That can be computed only for a ResourceQuota, and OpenShift's ClusterResourceQuota refuses with the
 * same words, so the quota's name is checked.
 */
async function readAfterRefusal(
  refusal: string,
  workload: Workload,
  state: ClusterState,
  live: LiveReader,
): Promise<DryRunResult> {
  if (noDryRun.test(refusal)) return { kind: 'unavailable', why: refusal };
  const refused = { kind: 'refused', refusal } as const;
  const exceeded = exceededQuota(refusal);
  if (exceeded === undefined || workload.row.addsPodFirst(workload.object)) return refused;
  const quotas = await readQuotas(workload.namespace, live);
  if (!quotas.some(({ metadata }) => metadata.name === exceeded.name)) return refused;
  const running = await readRunning(workload, live);
  if (running[0] === undefined) return refused;
  const next = corrected(usageWith(running[0].spec, sidecarsOf(workload, state)), exceeded.requested);
  return { kind: 'admitted', quotas, replacement: { running, next, addsFirst: false } };
}

/** Whether another replica of the operator injected the pod before that replica had seen the configuration change. */
function isOfOtherConfiguration(created: Pod | undefined, { state, enrolment }: DryRunRequest): boolean {
  const hash = created?.metadata.annotations?.[annotations.configHash];
  const { configuration } = state;
  return configuration.kind === 'usable' && ![undefined, enrolment.configHash, configuration.hash].includes(hash);
}

/** If the operator has no permission to list quotas, the dry run alone decides. */
function readQuotas(namespace: string, live: LiveReader): Promise<readonly ResourceQuota[]> {
  return live.list(kinds.resourceQuota, { namespace }).catch((error: unknown) => {
    if (error instanceof Error && 'status' in error && error.status === 403) return [];
    throw error;
  });
}

/** Lists the pods from the API server, because pods from before the enrolment are not cached. */
async function readRunning(workload: Workload, live: LiveReader): Promise<readonly PodUsage[]> {
  const pods = await live.list(kinds.pod, {
    namespace: workload.namespace,
    labels: selectorText(selectorOf(workload)),
  });
  return pods.filter(isRunning).map(({ spec }) => usageOf(spec));
}

/** Returns the resources of the injected containers that keep running. */
function sidecarsOf(workload: Workload, state: ClusterState): readonly ResourceRequirements[] {
  const effective = inForce(state.configuration)?.effective;
  if (effective === undefined || injectionOff(state, workload) !== undefined) return [];
  const chosen = componentsOf({ metadata: { labels: workload.templateLabels } }, effective, state.hasCsiDriver);
  return (Object.keys(containers) as (keyof typeof containers)[])
    .filter((name) => name !== 'proxyInit' && chosen.containers[containers[name]].inject)
    .map((name) => effective.config.resources[name]);
}
