/**
 * Wires up the controller for gated pods. A pod that was created before its workload was enrolled waits at the
 * scheduling gate and never starts, so this controller replaces it.
 */

import type { AgentRuntime } from '../../../api/agent-runtime.ts';
import { fieldManagers } from '../../../api/names.ts';
import type { ConfigWatches } from '../../../config/read.ts';
import { createLru } from '../../../encoding/lru.ts';
import type { Change, Controller, KubeObject, ObjectKey, Plan, Reader, Watch } from '../../../engine/types.ts';
import { agentCards } from '../../../workload/cards/agent-cards.ts';
import { enrolled } from '../../../workload/enrolment.ts';
import { type WorkloadRow, workloadRows } from '../../../workload/kinds.ts';
import { ownerTargets, podTargets } from '../../../workload/owner-targets.ts';
import { isGated } from '../../../workload/scheduling-gate.ts';
import { isSame, targetQueries, trigger } from '../../../workload/trigger.ts';
import { agentRuntimes, enrolledPods, services, workloadIndex } from '../../../workload/watches.ts';
import { workloadOf } from '../../../workload/workload.ts';
import type { Observing } from '../observe.ts';
import { newOperatorCa, triggers } from '../triggers.ts';
import { decide, podsToReplace, replacementIntervalMs } from './decide.ts';
import { observe } from './observe.ts';

export interface GatedPodsOptions extends Observing {
  readonly watches: ConfigWatches;
  readonly clock: { monotonicMs(): number };
}

const { targeting } = targetQueries(agentRuntimes);

export function createGatedPodsController(options: GatedPodsOptions): Controller<AgentRuntime, Plan> {
  const injector = options.injector === undefined ? [] : [options.injector];
  const replacedAt = createLru<number>(10_000);
  return {
    name: 'gated-pods',
    fieldManager: fieldManagers.agentRuntime,
    primary: agentRuntimes,
    // This controller reads the same objects as the enrolment controller.
    reads: triggers(options.watches).map(({ watch }) => watch),
    optional: [...workloadRows.map((row) => row.watch), options.watches.quarantine as Watch],
    hints: [agentCards as Watch, services as Watch, ...injector],
    triggers: [
      ...workloadRows.map((row) => trigger(row.watch, (change, reader) => ofWorkload(row, change, reader))),
      trigger(enrolledPods, (change, reader) =>
        isGated(change.now?.spec) ? targeting(reader, change, podTargets(change, reader)) : [],
      ),
      ...injector.map(newOperatorCa),
    ],
    wakeOn: 'spec',
    observe: async (runtime, context) => {
      const gated = await observe(runtime, context, options);
      if (gated === undefined) return {};
      const nowMs = options.clock.monotonicMs();
      const mayReplace = nowMs - (replacedAt.get(gated.workload.uid) ?? -Infinity) >= replacementIntervalMs;
      if (mayReplace && podsToReplace(gated).length > 0) replacedAt.set(gated.workload.uid, nowMs);
      return decide(gated, mayReplace);
    },
    decide: (plan) => plan,
  };
}

function ofWorkload(row: WorkloadRow, change: Change, reader: Reader): readonly ObjectKey[] {
  const { now } = change;
  if (now === undefined || !isGated(row.template(now)?.spec)) return [];
  const read = (object: KubeObject) => [
    object.metadata.uid,
    object.metadata.generation,
    enrolled(workloadOf(row, object)),
    row.pods(object),
    row.canLabelTemplate(object),
  ];
  if (isSame(change, read)) return [];
  return targeting(reader, change, [workloadIndex(row, now.metadata.name ?? ''), ...ownerTargets(now)]);
}
