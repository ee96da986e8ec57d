/** The sums of reports: what is added, whose it is, and who gives way when memory or series run out. */

import assert from 'node:assert/strict';
import test from 'node:test';
import * as fc from 'fast-check';
import type { Activity } from '../../../runtime/api/activity.ts';
import { createCallSeries } from '../../../runtime/fleet/reports/call-series.ts';
import { readReport } from '../../../runtime/fleet/reports/report.ts';
import { createSums, type Reporter, type SumsOptions } from '../../../runtime/fleet/reports/sums.ts';
import { createMetrics } from '../../../runtime/process/metrics.ts';
import { activity, allowed, refusal, refused } from './activity.ts';

const minute = 60_000;
const [before, after] = ['2026-01-02T03:00:00.000Z', '2026-01-02T05:00:00.000Z'];
const openedMs = Date.parse('2026-01-02T04:00:00Z');

function reporter(namespace: string, name: string, pod = `${name}-0`): Reporter {
  return { pod: { namespace, name: pod, uid: `${namespace}/${pod}` }, agent: { namespace, name }, workload: name };
}
const weather = reporter('team1', 'weather');

function holder(options: Partial<SumsOptions> = {}, maxSeries?: number) {
  const metrics = createMetrics({ process: false });
  const series = createCallSeries(metrics, maxSeries);
  const sums = createSums({ onCounted: series.add, keepsRefusals: true, ...options });
  let nowMs = 0;
  return {
    sums,
    /** Half a minute after the last report, unless told. */
    hear: (from: Reporter, parts: Partial<Activity>, afterMs = 30_000) =>
      sums.addReport(from, activity({ startedAt: after, ...parts }), { nowMs: (nowMs += afterMs), openedMs }),
    now: () => nowMs,
    series: async () => (await metrics.text()).split('\n').filter((line) => line.startsWith('rossoctl_agent_calls')),
  };
}

const many = <T>(length: number, make: (at: number) => T): T[] => Array.from({ length }, (_, at) => make(at));

test('whatever pods report, restart or go, the total is the number of calls that were reported', () => {
  const step = fc.record({
    pod: fc.nat(2),
    peer: fc.nat(30),
    calls: fc.nat(5),
    ends: fc.constantFrom('', '', '', 'restart', 'gone'),
  });
  const property = fc.property(fc.array(step, { maxLength: 60 }), (steps) => {
    const { sums, hear } = holder({ maxBytes: { all: 600, agent: 600 } });
    const pods = many(3, () => ({ life: 0, start: 0, counts: new Map<string, number>() }));
    for (const { pod, peer, calls, ends } of steps) {
      const own = pods[pod] ?? assert.fail();
      const from = reporter('team1', 'weather', `pod-${pod}-${own.life}`);
      own.counts.set(`peer-${peer}`, (own.counts.get(`peer-${peer}`) ?? 0) + calls);
      const startedAt = new Date(openedMs + own.start).toISOString();
      hear(from, { startedAt, calls: [...own.counts].map(([name, count]) => allowed(name, count)) });
      if (ends === 'gone') sums.forgetPod(from.pod.uid);
      if (ends !== '')
        pods[pod] = { life: own.life + Number(ends === 'gone'), start: own.start + 1, counts: new Map() };
    }
    const made = steps.reduce((sum, { calls }) => sum + calls, 0);
    const own = sums.of(weather.agent);
    assert.equal(own?.total.calls ?? 0, made);
    assert.equal(own?.counts().reduce((sum, { count }) => sum + count, 0) ?? 0, made);
  });
  fc.assert(property, { numRuns: 50 });
});

test('a new holder has the totals at once, but counts in its rates and its metric only what comes later', async () => {
  const { sums, hear, now, series } = holder();
  hear(weather, { startedAt: before, calls: [allowed('a', 1_000)] });
  const own = sums.of(weather.agent) ?? assert.fail();
  assert.deepEqual([own.total.calls, own.perMinute(now())], [1_000, undefined]);
  hear(weather, { startedAt: before, calls: [allowed('a', 1_030), refused('', 10)] }, 2 * minute);
  assert.deepEqual(own.perMinute(now()), { calls: 20, refused: 5 });
  assert.deepEqual(await series(), [
    'rossoctl_agent_calls_total{direction="inbound",decision="allow",caller="a",target="team1/weather"} 30',
    'rossoctl_agent_calls_total{direction="inbound",decision="refuse",caller="unknown",target="team1/weather"} 10',
  ]);
});

test('calls leave the rate after five minutes, and the minutes after an hour', () => {
  const { sums, hear, now } = holder();
  hear(weather, { calls: [allowed('a', 50)] });
  const own = sums.of(weather.agent) ?? assert.fail();
  assert.deepEqual([own.perMinute(now() + 5 * minute)?.calls, own.perMinute(now() + 6 * minute)?.calls], [10, 0]);
  assert.deepEqual(
    own.minutes(now() + 59 * minute).map(({ calls }) => calls),
    [50, ...many(59, () => 0)],
  );
  hear(weather, { calls: [allowed('a', 51)] }, 60 * minute);
  assert.deepEqual(
    own.minutes(now()).map(({ calls }) => calls),
    [...many(59, () => 0), 1],
  );
});

test('a flood of reports is ignored beyond a burst, and the next one makes up for it', () => {
  const { sums, hear } = holder();
  for (let count = 1; count <= 100; count += 1) hear(weather, { calls: [allowed('a', count)] }, 0);
  assert.equal(sums.of(weather.agent)?.total.calls, 10);
  hear(weather, { calls: [allowed('a', 101)] }, 5_000);
  assert.equal(sums.of(weather.agent)?.total.calls, 101);
});

test('a refusal is kept once, however many reports repeat it, and not at all without a page', () => {
  const [shown, hidden] = [holder(), holder({ keepsRefusals: false })];
  for (const { hear } of [shown, hidden]) {
    hear(weather, { refusals: [refusal('first')] });
    hear(weather, { refusals: [refusal('second'), refusal('first')] });
  }
  const ids = ({ sums }: typeof shown) =>
    sums
      .of(weather.agent)
      ?.refusals()
      .map(({ line }) => line.requestId);
  assert.deepEqual([ids(shown), ids(hidden)], [['first', 'second'], []]);
});

test('a namespace that floods the holder takes neither counts, refusals nor series from another', async () => {
  const all = 40_000;
  const { sums, hear, series } = holder({ maxBytes: { all, agent: 20_000 } }, 20);
  const flood = (round: number) => {
    const calls = many(80, (at) => allowed(`${round}-${at}`.padEnd(200, 'x'), 1));
    hear(reporter('loud', `agent-${round % 7}`), { calls, refusals: many(12, (at) => refusal(`${round}-${at}`)) });
  };
  for (let round = 0; round < 10; round += 1) flood(round);
  hear(weather, { calls: many(10, (at) => allowed(`peer-${at}`, 1)), refusals: [refusal('kept')] });
  for (let round = 10; round < 30; round += 1) flood(round);

  const own = sums.of(weather.agent);
  assert.deepEqual([own?.counts().length, own?.refusals().length], [10, 1]);
  const agents = sums.agents(() => true);
  assert.ok(agents.reduce((sum, { bytes }) => sum + bytes, 0) <= all);
  assert.equal(
    agents.reduce((sum, { total }) => sum + total.calls, 0),
    30 * 80 + 10,
  );
  const lines = await series();
  assert.deepEqual([lines.length, lines.filter((line) => line.includes('target="team1/weather"')).length], [21, 10]);
});

test('malformed parts of a report are passed over, texts are cleaned and cut, and unknown members dropped', () => {
  const calls = [
    null,
    { ...allowed('a', 1), count: -1 },
    allowed('a', 0.5),
    allowed('a', 1e13),
    refused('a', 1, { reason: 'A b' }),
  ];
  const report = readReport({
    ...activity(),
    calls: [...calls, allowed(`a\tb\u001b[2J${'c'.repeat(300)}`, 2), ...many(500, () => allowed('again', 1))],
    tools: 'none',
    refusals: [
      { ...refusal('id'), token: 'secret', user: 'x\ny' },
      refusal('id', { time: 'never' }),
      refusal('id', { decision: 'allow' }),
    ],
    degraded: [1, ...many(9, String)],
    clockSkewMs: '5',
  });
  assert.deepEqual(
    [...(report?.counts ?? [])],
    [
      [`inbound\tallow\ttoken\ta b${'c'.repeat(252)}…`, 2],
      ['inbound\tallow\ttoken\tagain', 154],
    ],
  );
  assert.deepEqual(report?.refusals, [refusal('id', { user: 'x y' })]);
  assert.deepEqual([report?.degraded, report?.clockSkewMs], [['0', '1', '2', '3'], undefined]);
});

test('no JSON makes the reading of a report throw', () => {
  const list = fc.array(
    fc.oneof(
      fc.jsonValue(),
      fc.dictionary(fc.constantFrom(...Object.keys(refusal('')), 'count', 'peer'), fc.jsonValue()),
    ),
  );
  const body = fc.record({
    startedAt: fc.constantFrom(after, '9999-99-99T00:00:00Z'),
    calls: list,
    tools: list,
    refusals: list,
    degraded: list,
  });
  const property = fc.property(body, (each) => assert.equal(readReport(each) !== undefined, each.startedAt === after));
  fc.assert(property, { numRuns: 30 });
});
