/** The metrics of the fleet, from a cache with fixed contents. */

import assert from 'node:assert/strict';
import test from 'node:test';
import { labels } from '../../../../runtime/api/names.ts';
import { configWatches } from '../../../../runtime/config/read.ts';
import type { KubeObject, Watch } from '../../../../runtime/engine/types.ts';
import { createFleetMeter } from '../../../../runtime/features/agent-runtime/metrics.ts';
import { createMetrics } from '../../../../runtime/process/metrics.ts';
import { createLedger } from '../../../../runtime/workload/sidecars/ledger.ts';
import { agentRuntimes } from '../../../../runtime/workload/watches.ts';
import { fakeClock } from '../../../support/fake-clock.ts';
import { deploymentRow } from './cluster.ts';
import { enrolledWorkload, noLayers, pod, runtime, workload } from './fixtures.ts';
import { readerOf } from './reader.ts';

function meterOn(runtimes: readonly KubeObject[], deployments: readonly KubeObject[] = []) {
  const metrics = createMetrics({ process: false });
  const clock = fakeClock();
  let observations = 0;
  const read = () => {
    observations += 1;
    return noLayers;
  };
  const meter = createFleetMeter({
    metrics,
    clock,
    ledger: createLedger(clock),
    layers: { read, lastGood: () => noLayers },
    watches: configWatches('rossoctl-system'),
    operatorNamespace: 'rossoctl-system',
    needsEnabledNamespace: false,
  });
  const objects = new Map([
    [agentRuntimes as Watch, runtimes],
    [deploymentRow, deployments],
  ]);
  return {
    ...meter,
    stop: meter.source.start(() => {}, readerOf(objects)),
    observations: () => observations,
    /** The series that are not 0. */
    scrape: async (name = 'rossoctl') => (await metrics.text()).match(new RegExp(`^${name}.* [1-9]\\d*$`, 'gm')) ?? [],
  };
}

test('AgentRuntimes and workloads are counted while the controller runs', async () => {
  const status = { phase: 'Active' } as const;
  const speaking = { labels: { [`${labels.protocolPrefix}a2a`]: '' } };
  const meter = meterOn(
    [
      runtime({ name: 'new' }),
      runtime({ name: 'plain', status }),
      runtime({ name: 'own', status, spec: { mtlsMode: 'strict' } }),
    ],
    [enrolledWorkload(), enrolledWorkload(speaking), workload(speaking), workload()].map(({ object }) => object),
  );
  assert.deepEqual(await meter.scrape(), [
    'rossoctl_agentruntimes{phase="Pending",overrides="none"} 1',
    'rossoctl_agentruntimes{phase="Active",overrides="none"} 1',
    'rossoctl_agentruntimes{phase="Active",overrides="some"} 1',
    'rossoctl_agent_workloads{enrolled="true"} 2',
    'rossoctl_agent_workloads{enrolled="false"} 1',
  ]);
  meter.stop();
  assert.deepEqual(await meter.scrape(), []);
});

test('a scrape observes only the AgentRuntimes that were reconciled since the last', async () => {
  const [one, other] = [runtime({ name: 'one' }), runtime({ name: 'other' })];
  const meter = meterOn([one, other]);
  await meter.scrape();
  await meter.scrape();
  assert.equal(meter.observations(), 2);
  meter.reconciled({ runtime: { ...one }, pods: [] });
  await meter.scrape();
  assert.equal(meter.observations(), 3);
});

test('an enrolment is timed once, until its first injected pod is ready, and only by the process that saw it begin', async () => {
  const meter = meterOn([]);
  const after = (seconds: number) => ({ readyMs: Date.parse('2026-01-01T00:00:00Z') + seconds * 1000 });
  const active = runtime({ status: { phase: 'Active' } });
  const bare = pod('bare', { isInjected: false, ...after(-60) });
  const ready = [bare, pod('second', after(40)), pod('first', after(12))];
  meter.reconciled({ runtime: runtime({ name: 'old', status: { phase: 'Active' } }), pods: ready });
  meter.reconciled({ runtime: runtime(), pods: [bare] });
  for (const pods of [[bare, pod('first')], ready, [], ready]) meter.reconciled({ runtime: active, pods });
  assert.deepEqual(await meter.scrape('rossoctl_enrolment_seconds_(sum|count)'), [
    'rossoctl_enrolment_seconds_sum 12',
    'rossoctl_enrolment_seconds_count 1',
  ]);
});
