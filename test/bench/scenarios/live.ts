/** Changes, a quarantine and a failover with a fleet of pods that follow the operator. */

import { setTimeout as sleep } from 'node:timers/promises';
import { Client } from 'undici';
import { kinds } from '../../../runtime/api/kinds.ts';
import { configMaps, install, webhooks } from '../../../runtime/api/names.ts';
import { quarantineKey } from '../../../runtime/api/quarantine.ts';
import { findFreePort } from '../../lab/ports.ts';
import { writeAccess } from '../../support/followers.ts';
import { platformConfig, putConfigMap } from '../../support/workload-objects.ts';
import { type BenchBed, startBenchBed } from '../bed.ts';
import type { Figure, Finding } from '../figures.ts';
import { type Fleet, planFleet } from '../fleet.ts';
import { measureBare } from '../live-bare.ts';
import { createRunningPods, type Sidecars, startSidecars } from '../live-fleet.ts';
import type { OperatorProcess } from '../operator-process.ts';
import { replicaSetOf, reviewOf } from '../review.ts';
import { percentile } from '../statistics.ts';
import type { World } from '../world.ts';
import { breakdown, ofFleet } from './enrol.ts';

interface Stage {
  readonly world: World;
  readonly bed: BenchBed;
  readonly fleet: Fleet;
  readonly count: number;
  readonly holder: OperatorProcess;
  readonly sidecars: Sidecars;
  readonly admissions: Admissions;
  readonly goals: { readonly change: number; readonly back: number };
  /** How many are timed. */
  readonly changes: number;
}

const podsEach = 10;

export const measureLive = (world: World) => measure(world, 1_000, { change: 2, back: 10 }, 5);
export const measureLiveLarge = (world: World) => measure(world, 10_000, { change: 10, back: 60 }, 3);

async function measure(world: World, full: number, goals: Stage['goals'], changes: number): Promise<Finding> {
  const count = world.size(full);
  const fleet = planFleet('live', count / podsEach);
  world.say(`live: two replicas, ${count} pods`);
  const bed = await startBenchBed({ name: 'live', bundle: world.bundle, withControllerManager: false });
  await bed.closeGates();
  // Only the holder listens, so both can have the same port.
  const port = await findFreePort();
  const place = { flags: { 'stream-port': port }, limitMib: 512 + 128 * Math.max(0, full / 1_000 - 2) };
  const holder = await bed.startReplica(place);
  await holder.untilLogged('streams are served');
  // The API server calls the webhooks of this one, which outlives the holder.
  const standby = await bed.restartOperator(place.flags, place.limitMib);
  await standby.untilReady();
  const { tokens, env } = await createRunningPods(bed, fleet, podsEach);
  const admissions = await admissionsOn(bed, fleet);
  await bed.audit.untilQuiet(Date.now(), 2_000);

  world.say('live: the pods connect to a bare server');
  const bare = await measureBare(bed.plane.dir, count, env);
  world.say('live: the pods connect to the operator');
  const ca = await bed.webhookAuthority();
  const sidecars = startSidecars(tokens.map((token) => writeAccess(bed.plane.dir, token, ca)));
  const stage = { world, bed, fleet, count, holder, sidecars, admissions, goals, changes };
  const emptyMib = holder.usage().rssMib;
  const connecting = await sidecars.connect(port, env);
  const figures = [
    { what: `${count} pods connect at once`, value: connecting, unit: 's', ratio: beside(bare.connecting) },
    ...(await atRest(stage, emptyMib)),
    ...(await ofChanges(stage, holder.webhookPort, bare.change)),
    ...(await ofQuarantine(stage)),
    ...(await ofMutePods(stage)),
    { what: 'peak memory of the holder', value: holder.usage().peakMib, unit: 'MiB', goal: { atMost: place.limitMib } },
    ...(await ofFailover(stage, standby)),
    ...admissions.figures(),
  ];
  await sidecars.stop();
  await bed.stop();
  return {
    title: `live: changes in ${count} running pods`,
    how: `The API server holds ${fleet.keys.length} Deployments with ${podsEach} injected pods each, and every pod has its own token. One pod in ten went through admission, and the others are copies of it. One process per 1,000 pods runs the sidecars' stream clients over TLS, with a fake Envoy that responds after 0 to 30 ms. These processes run at low priority and share the cores with two operator replicas, the API server and etcd. The "holder" is the replica that is the leader. A change is timed from the API server's response to the write until the last pod has the change. The "bare server" is a baseline built on node:tls, which checks no tokens and sends the same document to every pod.`,
    figures,
  };
}

const beside = (seconds: number): string => `the bare server: ${seconds.toFixed(2)} s`;

async function atRest({ world, bed, holder, count }: Stage, emptyMib: number): Promise<readonly Figure[]> {
  world.say('live: at rest');
  await bed.audit.untilQuiet(Date.now());
  // Three heartbeats of the operator and one of each pod.
  const restMs = world.isQuick ? 8_000 : 24_000;
  const before = holder.usage().cpuMs;
  await sleep(restMs);
  const { cpuMs, rssMib } = holder.usage();
  return [
    { what: 'memory a stream', value: ((rssMib - emptyMib) * 1024) / count, unit: 'KiB', goal: { atMost: 128 } },
    {
      what: 'CPU of the holder at rest',
      value: ((cpuMs - before) / restMs) * 100,
      unit: '% of a core',
      goal: { atMost: 2 * Math.max(1, count / 1_000) },
    },
  ];
}

function change({ bed, sidecars }: Stage, value: string, mute = 0): Promise<number> {
  const write = () => putConfigMap(bed.client, platformConfig(`tokenExchange: { audience: ${value} }\n`));
  return sidecars.untilInForce('TARGET_AUDIENCE', value, write, mute);
}

async function ofChanges(stage: Stage, webhookPort: number, bareSeconds: number): Promise<readonly Figure[]> {
  const { world, bed, fleet, holder, count, admissions, goals, changes } = stage;
  world.say('live: changes');
  const from = Date.now();
  const before = holder.usage().cpuMs;
  const seconds: number[] = [];
  for (let round = 0; round < changes; round += 1) {
    seconds.push(await change(stage, `round-${round}`));
    await bed.audit.untilQuiet(Date.now(), 1_500);
  }
  const cpuMs = holder.usage().cpuMs - before;
  const requests = ofFleet(fleet, bed.audit.since(from));
  const each = fleet.keys.length * changes;
  await admissions.during(webhookPort, () => change(stage, 'beside-admissions'));
  await bed.audit.untilQuiet(Date.now(), 1_500);
  return [
    {
      what: `a ConfigMap is in force in all ${count} pods, median of ${changes}`,
      value: percentile(seconds, 0.5),
      unit: 's',
      ratio: beside(bareSeconds),
    },
    { what: '… the slowest', value: Math.max(...seconds), unit: 's', goal: { atMost: goals.change } },
    {
      what: 'CPU of the holder a change and pod',
      value: cpuMs / changes / count,
      unit: 'ms',
      goal: { atMost: 0.5, why: 'it includes reconciling each AgentRuntime and writing its status' },
    },
    {
      what: 'requests an AgentRuntime and change',
      value: requests.length / each,
      unit: '',
      goal: { atMost: 1.1 },
      note: breakdown(requests, each),
    },
    {
      what: 'writes on workloads',
      value: requests.filter(({ resource, verb }) => resource === 'deployments' && verb !== 'get').length,
      unit: '',
      goal: { atMost: 0 },
    },
  ];
}

async function ofQuarantine({ bed, fleet, sidecars, count, goals }: Stage): Promise<readonly Figure[]> {
  const list = { kind: kinds.configMap, namespace: install.namespace, name: configMaps.quarantine.name };
  const write = (reason: string | null) => () => {
    const data = Object.fromEntries(fleet.keys.map(({ namespace, name }) => [quarantineKey(namespace, name), reason]));
    return bed.client.mergePatch(list, { data });
  };
  const value = await sidecars.untilInForce('reason', 'benchmark', write('benchmark'));
  await bed.audit.untilQuiet(Date.now(), 1_500);
  await sidecars.untilInForce('reason', undefined, write(null));
  await bed.audit.untilQuiet(Date.now(), 1_500);
  return [{ what: `all ${count} pods are in quarantine`, value, unit: 's', goal: { atMost: goals.change } }];
}

async function ofMutePods(stage: Stage): Promise<readonly Figure[]> {
  const mute = stage.world.size(50);
  const value = await change(stage, 'beside-mute-pods', mute);
  return [{ what: `a change while ${mute} pods never answer`, value, unit: 's', goal: { atMost: stage.goals.change } }];
}

async function ofFailover(stage: Stage, standby: OperatorProcess): Promise<readonly Figure[]> {
  const { world, bed, holder, sidecars, admissions, count, goals } = stage;
  world.say('live: the holder is killed');
  const killedMs = performance.now();
  process.kill(holder.pid, 'SIGKILL');
  await standby.untilLogged('streams are served');
  const opened = (performance.now() - killedMs) / 1000;
  const back = await admissions.during(bed.webhookPort, sidecars.untilConnected);
  return [
    { what: 'the holder is killed, until the port is open again', value: opened, unit: 's', goal: { atMost: 20 } },
    { what: `… then until all ${count} pods are back`, value: back, unit: 's', goal: { atMost: goals.back } },
  ];
}

type Admissions = Awaited<ReturnType<typeof admissionsOn>>;

/** One admission after the other, straight at a replica's webhook, for as long as something else takes. */
export async function admissionsOn(bed: BenchBed, { keys: [key = { namespace: '', name: '' }] }: Fleet) {
  const body = await reviewOf(bed.client, key, await replicaSetOf(bed.client, key));
  const ca = await bed.webhookAuthority();
  const latencies: number[] = [];
  let failed = 0;
  return {
    during: async <T>(port: number, work: () => Promise<T>): Promise<T> => {
      const client = new Client(`https://127.0.0.1:${port}`, { connect: { ca } });
      const working = work();
      const done = working.then(() => true);
      while (!(await Promise.race([done, sleep(10, false)]))) {
        const begun = performance.now();
        const asked = client.request({ method: 'POST', path: webhooks.inject.path, body });
        const answer = await asked.then((response) => response.body.text(), String);
        latencies.push(performance.now() - begun);
        if (!answer.includes('"allowed":true')) failed += 1;
      }
      await client.close();
      return working;
    },
    p99: () => percentile(latencies, 0.99),
    figures: (): readonly Figure[] => [
      {
        what: 'admissions that fail during a change and the return of all pods',
        value: failed,
        unit: '',
        goal: { atMost: 0 },
        note: `of ${latencies.length}`,
      },
      { what: '… p99', value: percentile(latencies, 0.99), unit: 'ms', goal: { atMost: 500 } },
    ],
  };
}
