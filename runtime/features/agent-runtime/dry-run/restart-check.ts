/**
 * Checks with a dry run that a new pod would be admitted before the status advises a person to replace pods. Any
 * admission policy or quota may refuse the new pod.
 */

import { conditionOf } from '../../../api/conditions.ts';
import { annotations } from '../../../api/names.ts';
import { createLru } from '../../../encoding/lru.ts';
import { plainText } from '../../../encoding/plain-text.ts';
import { enrolled } from '../../../workload/enrolment.ts';
import { nextStep } from '../conditions/pod-messages.ts';
import { inForce } from '../configuration.ts';
import { injectionOff } from '../injection-off.ts';
import type { Observed } from '../observed.ts';
import { outdatedAmong, podStates } from '../propagation/pod-states.ts';
import { currentOf } from '../rollout/outdated.ts';
import type { Tracked } from '../track.ts';
import { quotaRoom } from './quota.ts';
import { type DryRunClient, type DryRunRequest, type DryRunResult, readDryRun } from './read.ts';

export interface RestartChecked extends Observed {
  /**
   * Present while a person has to replace pods. `objection` says, in whole sentences, why a new pod would not be
   * admitted.
   */
  readonly restartCheck?: { readonly objection: string | undefined; readonly retryMs: number } | undefined;
}

/** No watch reports a change in admission rules, so the dry run is repeated after this time. */
const validMs = { answered: 60_000, early: 5_000 };
const capacity = 10_000;

interface Known {
  /** The inputs of the dry run. If they change, the dry run is repeated at once. */
  readonly inputs: string;
  readonly objection: string | undefined;
  readonly dueMs: number;
}

/** Returns a function that adds `restartCheck` to an observation that needs it. */
export function createRestartChecks(clock: { monotonicMs(): number; now(): Date }) {
  const results = createLru<Known>(capacity);
  return async (tracked: Tracked, client: DryRunClient): Promise<Tracked> => {
    const { observed } = tracked;
    const id = observed.runtime.metadata.uid ?? '';
    const request = requestOf(tracked, clock.now());
    if (request === undefined) {
      results.delete(id);
      return tracked;
    }
    const inputs = inputsOf(request);
    let known = results.get(id);
    if (known?.inputs !== inputs || known.dueMs <= clock.monotonicMs()) {
      const result = await readDryRun(request, client);
      const dueMs = clock.monotonicMs() + (result.kind === 'early' ? validMs.early : validMs.answered);
      known = { inputs, objection: objectionOf(result, observed), dueMs };
      results.set(id, known);
    }
    const restartCheck = { objection: known.objection, retryMs: known.dueMs - clock.monotonicMs() };
    const checked: RestartChecked = { ...observed, restartCheck };
    return { ...tracked, observed: checked };
  };
}

/** Returns undefined unless the status is about to advise a person to replace pods. */
function requestOf(tracked: Tracked, now: Date): DryRunRequest | undefined {
  const { observed: state, step } = tracked;
  const { owns: workload } = step;
  if (workload === undefined || !workload.row.restartsPods || isUnneeded(state)) return undefined;
  const { configHash } = enrolled(workload);
  if (configHash === undefined) return undefined;
  const hasBarePods = state.pods.some(({ isInjected, isGated }) => !isInjected && !isGated);
  const isAdvised =
    (hasBarePods && injectionOff(state, workload) === undefined) ||
    (isLeftToPerson(tracked) &&
      outdatedAmong(podStates({ ...state, current: currentOf(state, workload, configHash), now })).length > 0);
  const enrolment = { type: state.runtime.spec.type, configHash, managedBy: false };
  return isAdvised ? { state, workload, enrolment } : undefined;
}

/** No dry run is needed if a restart is already known to be unsafe, or if the user has turned dry runs off. */
function isUnneeded({ runtime: { metadata }, quarantine, webhookProblem, dryRun }: Observed): boolean {
  const isSkipped =
    metadata.deletionTimestamp !== undefined || metadata.annotations?.[annotations.skipDryRun] === 'true';
  return isSkipped || quarantine?.kind === 'closed' || webhookProblem !== undefined || dryRun?.kind === 'held';
}

/**
 * Whether a person has to replace the outdated pods. That is not so while the operator or Kubernetes is replacing them,
 * unless the status has already asked for it or the AgentRuntime was edited.
 */
function isLeftToPerson({ observed: { runtime }, step }: Tracked): boolean {
  if (step.apply === undefined && step.owns?.rollout !== 'running') return true;
  const isEdited = runtime.status?.observedGeneration !== runtime.metadata.generation;
  return isEdited || conditionOf(runtime.status, 'PodsInjected')?.reason === 'PodsOutdated';
}

function inputsOf({ state, workload }: DryRunRequest): string {
  const { runtime, namespace, hasServiceAccount, hasCsiDriver, configuration } = state;
  const versions = [runtime, workload.object].map(({ metadata }) => [metadata.uid, metadata.generation]);
  return JSON.stringify([versions, inForce(configuration)?.hash, namespace.labels, hasServiceAccount, hasCsiDriver]);
}

function objectionOf(result: DryRunResult, { configuration }: Observed): string | undefined {
  if (result.kind === 'unavailable') return undefined;
  if (result.kind === 'early') return `Whether new pods are admitted is not known until ${result.awaited}.`;
  const refusal =
    result.kind === 'refused'
      ? result.refusal
      : result.replacement && quotaRoom(result.quotas, result.replacement, []).shortage;
  if (refusal === undefined) return undefined;
  // Drop the name of the dry run's pod, which does not exist and would only mislead.
  const quoted = plainText(refusal.replace(/^pods "[^"]*" is forbidden: /, ''), 400).replace(/\.$/, '');
  return `New pods would be refused: ${quoted}. ${nextStep(refusal, inForce(configuration)?.effective.config)}.`;
}
