/** The fleet page with 2,000 agents: what its views and the sums of reports cost, and whether admissions notice open pages. */

import { setTimeout as sleep } from 'node:timers/promises';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { Client } from 'undici';
import { fleetAudience, fleet as names } from '../../../runtime/api/fleet-access.ts';
import { install } from '../../../runtime/api/names.ts';
import { activity, allowed, refusal, refused } from '../../runtime/fleet/activity.ts';
import { plainFleet } from '../../runtime/fleet/plain-fleet.ts';
import { fakeClock } from '../../support/fake-clock.ts';
import { type BenchBed, startBenchBed } from '../bed.ts';
import type { Figure, Finding } from '../figures.ts';
import { planFleet } from '../fleet.ts';
import { createRunningPods } from '../live-fleet.ts';
import { percentile } from '../statistics.ts';
import type { World } from '../world.ts';
import { admissionsOn } from './live.ts';

const agents = 2_000;
const many = <T>(length: number, make: (at: number) => T): T[] => Array.from({ length }, (_, at) => make(at));

export async function measureFleetViews(): Promise<Finding> {
  const usual = await afterReports({ peers: 10, refusals: 2, longest: 0 });
  const views = [...(await ofView(usual, 'agents', { cpu: 50, kb: 150 })), ...(await ofView(usual, 'refusals', {}))];
  const full = await afterReports({ peers: 80, refusals: 12, longest: 100 });
  return {
    title: `fleet-views: the fleet page of ${agents} agents`,
    how: "The operator's stores, aggregation and routes run in the benchmark process. The agents are spread over ten namespaces and have one pod each. A usual activity report has 10 peers and 2 refusals. A full report has 80 peers with names of 100 characters, and 12 refusals. Memory is the growth of the heap and of array buffers after garbage collection, including the metric series. The CPU time of a view includes JSON encoding and gzip, and is the median of nine requests.",
    figures: [
      ...views,
      { what: 'memory for usual reports', value: usual.mib, unit: 'MiB', goal: { atMost: 8 } },
      { what: '… CPU a report', value: usual.cpuMs, unit: 'ms' },
      { what: 'memory for full reports', value: full.mib, unit: 'MiB' },
      { what: '… CPU a report', value: full.cpuMs, unit: 'ms' },
    ],
  };
}

function cpuMsNow(): number {
  const { user, system } = process.threadCpuUsage();
  return (user + system) / 1000;
}

function usedMib(): number {
  setFlagsFromString('--expose-gc');
  (runInNewContext('gc') as () => void)();
  const { heapUsed, arrayBuffers } = process.memoryUsage();
  return (heapUsed + arrayBuffers) / 2 ** 20;
}

async function afterReports({ peers, refusals, longest }: Readonly<Record<'peers' | 'refusals' | 'longest', number>>) {
  const clock = fakeClock();
  const plain = plainFleet(clock);
  const { keys } = planFleet('team', agents);
  const pods = keys.map(({ namespace, name }) => plain.agent(namespace, name));
  const before = usedMib();
  let cpuMs = 0;
  for (const round of [1, 2, 3]) {
    await clock.advance(30_000);
    for (const [index, { report }] of pods.entries()) {
      const peer = (at: number) => `spiffe://cluster.local/ns/team-${at}/sa/agent-${index + at}`.padEnd(longest, 'x');
      const calls = many(peers, (at) => (at === 0 ? refused : allowed)(peer(at), round * (index + at)));
      const lines = many(refusals, (at) => refusal(`2f0a1c1e-7d3b-4c55-9d0e-${index}-${round}-${at}`));
      const body: unknown = JSON.parse(JSON.stringify(activity({ calls, refusals: lines })));
      const began = cpuMsNow();
      report(body);
      cpuMs += cpuMsNow() - began;
    }
  }
  return { plain, clock, pods, mib: usedMib() - before, cpuMs: cpuMs / (3 * agents) };
}

async function ofView(
  { plain, clock }: Awaited<ReturnType<typeof afterReports>>,
  route: string,
  goals: { readonly cpu?: number; readonly kb?: number },
): Promise<readonly Figure[]> {
  const times: number[] = [];
  let bytes = 0;
  while (times.length < 9) {
    await clock.advance(5_000);
    const began = cpuMsNow();
    bytes = (await plain.get(route, 'all', { 'accept-encoding': 'gzip' })).body?.length ?? 0;
    times.push(cpuMsNow() - began);
  }
  const goal = (atMost?: number) => (atMost === undefined ? {} : { goal: { atMost } });
  return [
    { what: `CPU of the view ${route}`, value: percentile(times, 0.5), unit: 'ms', ...goal(goals.cpu) },
    { what: '… its answer as gzip', value: bytes / 1000, unit: 'KB', ...goal(goals.kb) },
  ];
}

export async function measureFleetPages(world: World): Promise<Finding> {
  const fleet = planFleet('pages', world.size(agents));
  world.say(`fleet-pages: ${fleet.keys.length} agents`);
  const bed = await startBenchBed({ name: 'fleet-pages', bundle: world.bundle, withControllerManager: false });
  await bed.closeGates();
  const operator = await bed.operator();
  await createRunningPods(bed, fleet, 1);
  await bed.audit.untilQuiet(Date.now(), 2_000);
  const forMs = world.isQuick ? 10_000 : 30_000;
  const during = async (work: () => Promise<unknown>) => {
    const admissions = await admissionsOn(bed, fleet);
    const before = operator.usage().cpuMs;
    await admissions.during(bed.webhookPort, work);
    return { p99: admissions.p99(), share: ((operator.usage().cpuMs - before) / forMs) * 100 };
  };
  await during(() => keepPageOpen(bed, 0, 5_000));
  const alone = await during(() => sleep(forMs));
  const beside = await during(() => Promise.all(many(10, (at) => keepPageOpen(bed, at * 500, forMs))));
  await bed.stop();
  return {
    title: `fleet-pages: admissions beside ten open pages of ${fleet.keys.length} agents`,
    how: `Each agent has one running pod in the API server, with no stream to the operator. For ${forMs / 1000} s, the benchmark sends admission requests in sequence, pausing 10 ms between them. Each open page has its own token and requests the list of all agents every 5 s, directly from the webhook port.`,
    figures: [
      { what: 'p99 of admissions, no page open', value: alone.p99, unit: 'ms' },
      { what: '… CPU of the operator', value: alone.share, unit: '% of a core' },
      { what: 'p99 of admissions, ten pages open', value: beside.p99, unit: 'ms', goal: { atMost: alone.p99 + 5 } },
      { what: '… CPU of the operator', value: beside.share, unit: '% of a core' },
    ],
  };
}

async function keepPageOpen(bed: BenchBed, afterMs: number, forMs: number): Promise<void> {
  const viewer = { namespace: install.namespace, name: names.viewer };
  const token = await bed.client.createToken(viewer, fleetAudience(install.namespace));
  const client = new Client(`https://127.0.0.1:${bed.webhookPort}`, { connect: { ca: await bed.webhookAuthority() } });
  const headers = { [names.tokenHeader]: token, 'accept-encoding': 'gzip' };
  const beganMs = performance.now();
  for (let atMs = afterMs; atMs < forMs; atMs += 5_000) {
    await sleep(Math.max(0, beganMs + atMs - performance.now()));
    const { statusCode, body } = await client.request({
      method: 'GET',
      path: `${names.path}${names.api}agents`,
      headers,
    });
    await body.arrayBuffer();
    if (statusCode !== 200) throw new Error(`the fleet page answers ${statusCode}`);
  }
  await client.close();
}
