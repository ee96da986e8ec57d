/** After the last fault of a round, asks `rossoctl status` until it agrees with the callers and the fleet is at rest. */

import type { Pod } from '../../../runtime/api/kubernetes.ts';
import { containers } from '../../../runtime/api/names.ts';
import { allContainers } from '../../../runtime/config/injection/components.ts';
import type { AgentState } from '../../../runtime/diagnosis/agent-state.ts';
import { rowOf } from '../../../runtime/workload/kinds.ts';
import { isReady, isRunning } from '../../../runtime/workload/pods.ts';
import { sidecarImage } from '../../sidecar-cluster/objects.ts';
import { pause } from '../pause.ts';
import { workloadOf } from './actions.ts';
import { disagreements, type Sight, shortfalls } from './agreement.ts';
import { operatorPods } from './faults.ts';
import { rules } from './invariants.ts';
import { imageOf, shapes, sidecarCpuOf } from './objects.ts';
import { type AgentName, agents } from './plan.ts';
import type { Finding } from './records.ts';
import { briefly, type Stage } from './stage.ts';
import { podId } from './traffic.ts';

export interface Patience {
  /** For the status to become true. */
  readonly statusMs: number;
  /** For a quarantine or a withdrawal, from when the operator, the API server and the sidecars run. */
  readonly tighteningMs: number;
  /** For the steps of a round to end, and again for the fleet to come to rest. */
  readonly restMs: number;
}

interface Status {
  readonly agents: readonly AgentState[];
  readonly operatorAway: boolean;
  readonly webhookFailures?: readonly string[];
}

function isCurrent({ settings }: Stage, { spec }: Pod): boolean {
  const proxy = allContainers(spec).find(({ name }) => name === containers.envoyProxy);
  const hasImage = proxy?.image === imageOf(sidecarImage, settings.sidecarRelease);
  return hasImage && proxy.resources?.requests?.['cpu'] === sidecarCpuOf(settings);
}

async function unrestOf(stage: Stage, agent: AgentName): Promise<string | undefined> {
  const pods = stage.podsOf(agent);
  const replicas = shapes[agent].replicas + Number(stage.wanted.scaled.includes(agent));
  const ready = pods.filter((pod) => isRunning(pod) && isReady(pod)).length;
  if (pods.length !== replicas || ready !== replicas)
    return `${ready} of ${pods.length} pods are ready, and ${replicas} are wanted`;
  if (agent === 'witness') return undefined;
  if (!pods.every((pod) => isCurrent(stage, pod))) return 'a pod has an earlier sidecar';
  const { kind, ...key } = workloadOf(agent);
  const workload = await stage.client.get(kind, key, briefly);
  const row = rowOf(workload);
  return row?.restartsPods === true && row.rollout(workload) === 'running' ? 'its rollout is not complete' : undefined;
}

/** Reads the pods before and after the status, so that a rollout that ends meanwhile makes no true status look false. */
async function look(stage: Stage, sinceMs: number) {
  const unrests = async () => {
    await stage.refresh();
    return Promise.all(agents.map((agent) => unrestOf(stage, agent)));
  };
  const before = await unrests();
  const { code, out, err } = await stage.rossoctl('status', '-o', 'json');
  if (code !== 0) throw new Error(`rossoctl status exits with ${code}: ${err}`);
  const status = JSON.parse(out) as Status;
  const afterwards = await unrests();
  const recent = stage.traffic
    .calls()
    .filter(({ sentMs }) => sentMs >= sinceMs)
    .sort((a, b) => a.sentMs - b.sentMs);
  const sights = agents.map((agent, index): Sight => {
    const pods = stage.podsOf(agent).filter(isRunning);
    const places = [undefined, ...pods.map(podId)];
    const own = recent.filter((call) => call.agent === agent && places.includes(call.pod));
    return {
      agent,
      status: status.agents.find(({ name }) => name === agent),
      calls: [...new Map(own.map((call) => [`${call.pod} ${call.kind}`, call])).values()],
      unrest: afterwards[index] ?? before[index],
      isOutdated: agent === 'witness' && !pods.every((pod) => isCurrent(stage, pod)),
    };
  });
  const operators = (await operatorPods(stage)).map((pod) => isRunning(pod) && isReady(pod));
  return {
    untrue: [
      ...(status.operatorAway ? ['the status says that no operator is at work'] : []),
      ...(status.webhookFailures ?? []),
      ...sights.flatMap(disagreements),
    ],
    missing: [
      ...(operators.length === 2 && operators.every(Boolean) ? [] : ['the operator does not have two ready pods']),
      ...sights.flatMap((sight) => shortfalls(sight, stage.wanted)),
    ],
  };
}

/** Each kind of call that is compared is made once in this time. */
const turnMs = 3_000;

/**
 * Returns as soon as all is well. A status that has just fallen behind a rollout gets `graceMs` to follow, so the finding is one that
 * every look has had for that long.
 */
export async function settle(
  stage: Stage,
  { statusMs, restMs }: Patience,
  graceMs = 10_000,
): Promise<readonly Finding[]> {
  const sinceMs = Date.now();
  const findings: Finding[] = [];
  let [agreedMs, toldMs] = [sinceMs, sinceMs];
  await pause(turnMs);
  for (;;) {
    const askedMs = Date.now();
    const { untrue, missing } = await look(stage, sinceMs).catch((error: unknown) => ({
      untrue: [],
      missing: [String(error)],
    }));
    if (untrue.length + missing.length === 0) return findings;
    if (untrue.length === 0) agreedMs = askedMs;
    const isLate = askedMs > sinceMs + statusMs && askedMs > agreedMs + graceMs;
    if (isLate && findings.length === 0) findings.push({ rule: rules.status, lines: untrue });
    if (askedMs > sinceMs + restMs) return [...findings, { rule: rules.recovery, lines: [...missing, ...untrue] }];
    if (askedMs > toldMs + 30_000) {
      toldMs = askedMs;
      stage.say(`  waiting: ${[...missing, ...untrue][0]?.slice(0, 300)}`);
    }
    await pause(2_000);
  }
}
