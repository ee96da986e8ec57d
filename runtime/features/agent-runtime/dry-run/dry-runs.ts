/**
 * Holds back a step that would replace running pods until a dry run shows that the new pods would be admitted (decision
 * 0025). Otherwise an admission policy or a quota could leave the workload without pods.
 */

import { annotations } from '../../../api/names.ts';
import { member } from '../../../encoding/json.ts';
import { plainText } from '../../../encoding/plain-text.ts';
import { enrolled } from '../../../workload/enrolment.ts';
import type { Workload } from '../../../workload/workload.ts';
import { nextStep } from '../conditions/pod-messages.ts';
import { inForce } from '../configuration.ts';
import type { ClusterState, DryRunOutcome } from '../observed.ts';
import { type EnrolmentObstacle, wouldBeRefused } from '../obstacles.ts';
import type { EnrolmentStep } from '../step.ts';
import { type Growth, quotaRoom } from './quota.ts';
import { type DryRunClient, type DryRunRequest, type DryRunResult, readDryRun } from './read.ts';

export interface DryRuns {
  /**
   * `hasTurn` is false while the step waits for a rollout slot. No dry run is made then, because its result would be
   * stale by the time that the slot is granted.
   */
  check(
    state: ClusterState,
    step: EnrolmentStep,
    hasTurn: boolean,
    client: DryRunClient,
  ): Promise<DryRunOutcome | undefined>;
}

interface Hold {
  /** The inputs of the dry run. If they change, the dry run is repeated at once. */
  readonly inputs: string;
  readonly obstacle: EnrolmentObstacle;
  readonly sinceMs: number;
  readonly dueMs: number;
}

/**
 * No watch reports a change in admission rules, so a dry run is repeated after half the time that the hold has lasted,
 * within these bounds.
 */
const retry = { minMs: 2_000, maxMs: 60_000 };

/**
 * The state is keyed by the AgentRuntime's `NAMESPACE/NAME`, and is cleared by the reconcile that handles its deletion.
 */
export function createDryRuns(monotonicMs: () => number): DryRuns {
  const holds = new Map<string, Hold>();
  /** The quota that admitted rollouts will still use, so that two rollouts do not count on the same room. */
  const growths = new Map<string, Growth>();

  function obstacleOf(
    result: DryRunResult,
    { state, workload }: DryRunRequest,
    id: string,
  ): EnrolmentObstacle | undefined {
    if (result.kind === 'early') return early(workload, result.awaited);
    if (result.kind === 'refused') return refused(state, workload, result.refusal);
    if (result.kind === 'unavailable' || result.replacement === undefined) return undefined;
    const others = [...growths].filter(([other]) => other !== id && other.startsWith(`${workload.namespace}/`));
    const promised = others.map(([, growth]) => growth);
    const { shortage, growth } = quotaRoom(result.quotas, result.replacement, promised);
    if (shortage !== undefined) return refused(state, workload, shortage);
    growths.set(id, growth);
    return undefined;
  }

  async function ask(request: DryRunRequest, id: string, client: DryRunClient, known: Hold | undefined) {
    const result = await readDryRun(request, client);
    const obstacle = obstacleOf(result, request, id);
    holds.delete(id);
    if (obstacle === undefined) return result.kind === 'unavailable' ? result : undefined;
    const atMs = monotonicMs();
    const { sinceMs = atMs } = known ?? {};
    const retryMs = Math.min(Math.max((atMs - sinceMs) / 2, retry.minMs), retry.maxMs);
    holds.set(id, { inputs: inputsOf(request), obstacle, sinceMs, dueMs: atMs + retryMs });
    return { kind: 'held', obstacle, retryMs } as const;
  }

  return {
    check: async (state, step, hasTurn, client) => {
      const { namespace, name, deletionTimestamp } = state.runtime.metadata;
      const id = `${namespace}/${name}`;
      if (deletionTimestamp !== undefined || step.owns?.rollout !== 'running') growths.delete(id);
      const request = requestOf(state, step);
      if (request === undefined || holds.get(id)?.inputs !== inputsOf(request)) holds.delete(id);
      if (request === undefined) return undefined;
      const known = holds.get(id);
      const leftMs = (known?.dueMs ?? 0) - monotonicMs();
      if (hasTurn && (known === undefined || leftMs <= 0)) return await ask(request, id, client, known);
      return known && { kind: 'held', obstacle: known.obstacle, retryMs: leftMs > 0 ? leftMs : undefined };
    },
  };
}

/** Returns undefined unless the step changes the template of a workload that has pods to lose. */
function requestOf(state: ClusterState, step: EnrolmentStep): DryRunRequest | undefined {
  const { owns: workload, apply: enrolment, skipsDryRun = false } = step;
  if (workload === undefined || enrolment === undefined || !workload.row.restartsPods) return undefined;
  const { deletionTimestamp, annotations: own = {} } = state.runtime.metadata;
  if (skipsDryRun || deletionTimestamp !== undefined || own[annotations.skipDryRun] === 'true') return undefined;
  const { type, configHash } = enrolled(workload);
  if (type === enrolment.type && configHash === enrolment.configHash) return undefined;
  // A rolling Deployment without a ready pod has nothing to lose. Holding it back could let it start serving without sidecars.
  const isRolled =
    workload.row.kind === 'Deployment' && member(workload.object, 'spec', 'strategy', 'type') !== 'Recreate';
  return (isRolled ? state.counts.ready : state.counts.existing) > 0 ? { state, workload, enrolment } : undefined;
}

function inputsOf({ state: { runtime, namespace, hasServiceAccount }, workload, enrolment }: DryRunRequest): string {
  const versions = [runtime, workload.object].map(({ metadata }) => [metadata.uid, metadata.generation]);
  return JSON.stringify([versions, enrolment, namespace.labels, hasServiceAccount]);
}

function refused({ configuration }: ClusterState, workload: Workload, refusal: string): EnrolmentObstacle {
  const step = nextStep(refusal, inForce(configuration)?.effective.config);
  // Drop the name of the dry run's pod, which does not exist and would only mislead.
  const quoted = plainText(refusal.replace(/^pods "[^"]*" is forbidden: /, ''), maxRefusalLength).replace(/\.$/, '');
  return wouldBeRefused(workload, 'PodsRefused', `${quoted}. ${step}. The operator retries automatically`);
}

const maxRefusalLength = 600;

function early({ ref }: Workload, awaited: string): EnrolmentObstacle {
  const message = `Pods of ${ref.kind} ${ref.name} are not restarted until ${awaited}.`;
  return { reason: 'RolloutPending', phase: 'Pending', message };
}
