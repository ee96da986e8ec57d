/**
 * Builds one AgentRuntime's part of the operator's `/sidecars` page, which `rossoctl proxy-status` prints. It reads the
 * cache and the ledger directly, so it can be newer than the status.
 */

import type { RuntimeSidecars, SidecarRow } from '../../../api/sidecars-page.ts';
import type { Effective } from '../../../config/layers.ts';
import { enrolled } from '../../../workload/enrolment.ts';
import type { LedgerReader } from '../../../workload/sidecars/ledger-types.ts';
import type { ClusterState, PodObjects } from '../observed.ts';
import { holdsBackSettings } from '../obstacles.ts';
import { currentOf } from '../rollout/outdated.ts';
import { enrolmentStepOf } from '../step.ts';
import { faultySetting } from './fault.ts';
import { type PodState, podStates, topicStates } from './pod-states.ts';
import { podFactsWithStream } from './stream-facts.ts';

export function runtimeSidecars(observed: ClusterState & PodObjects, ledger: LedgerReader, now: Date): RuntimeSidecars {
  const pods = observed.runningPods.map((pod) => podFactsWithStream(pod, observed, ledger));
  const running = { pods, portOpenedMs: ledger.openedMs(), nowMs: now.getTime() };
  const { owns, obstacle } = enrolmentStepOf({ ...observed, ...running });
  const { namespace = '', name = '', uid = '', generation = 0 } = observed.runtime.metadata;
  const hash = owns && enrolled(owns).configHash;
  const current = owns && currentOf(observed, owns, hash ?? '');
  const states = owns === undefined ? [] : podStates({ ...running, current, now });
  return {
    namespace,
    name,
    uid,
    generation,
    obstacle: hash === undefined || holdsBackSettings(obstacle) ? obstacle?.reason : undefined,
    unenrolledPods: observed.unseen,
    pods: states.map((state) => rowOf(state, current?.configuration.effective)),
  };
}

/** The sidecar's error message is left out, because it may quote the value of a setting. */
function rowOf({ pod, state, isCurrent, outdated, blocked }: PodState, effective: Effective | undefined): SidecarRow {
  const all = topicStates(pod);
  const faulty = blocked && effective && faultySetting(blocked.fault, effective);
  const sinceMs = pod.entry?.isConnected ? Math.max(0, ...all.map((each) => each.sinceMs)) : pod.entry?.sinceMs;
  return {
    name: pod.name,
    state,
    isCurrent,
    since: sinceMs === undefined ? undefined : new Date(sinceMs).toISOString(),
    settings: faulty === undefined ? (outdated ?? []) : [faulty.name],
    topics: Object.fromEntries(all.map(({ topic, inForce, wanted }) => [topic, { inForce, wanted }])),
  };
}
