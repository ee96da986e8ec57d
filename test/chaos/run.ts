/** One chaos run: everything changes and everything is harmed for a while; then the harm ends, and all must come right. */

import { kinds } from '../../runtime/api/kinds.ts';
import { untilAborted } from '../../runtime/process/until-aborted.ts';
import { type AuditRequest, isWrite, textOf } from '../support/audit-log.ts';
import { type FaultProxy, startFaultProxy } from '../support/fault-proxy.ts';
import { startStreamService } from '../support/followers.ts';
import { type OutageBed, startOutageBed, untilIdle } from '../support/operator-bed.ts';
import { type SimulatedNode, startSimulatedNode } from '../support/simulated-node.ts';
import { harmNetwork, harmReplica, harmServer } from './faults.ts';
import { complaints } from './invariants.ts';
import { pause } from './pause.ts';
import { randomFrom } from './random.ts';
import type { Replica, StreamService } from './replicas.ts';
import { crashesOf, startReplicas } from './replicas.ts';
import { usersOf } from './users.ts';

export interface ChaosOptions {
  readonly seed: number;
  readonly runtimes: number;
  readonly harmMs: number;
  /** Longest single fault. */
  readonly longestMs: number;
  /** How long convergence may take once the harm is over. */
  readonly convergeMs: number;
  readonly say: (line: string) => void;
}

export interface ChaosResult {
  /** Empty: all came right. */
  readonly complaints: readonly string[];
  readonly faults: ReadonlyMap<string, number>;
  readonly acts: ReadonlyMap<string, number>;
  readonly starts: number;
  /** Writes of the operator's account, Leases and TokenReviews left out. */
  readonly writes: number;
}

/** Runs to its end, and leaves nothing. */
export async function runChaos(options: ChaosOptions): Promise<ChaosResult> {
  const bed = await startOutageBed('chaos', { webhookTimeoutSeconds: 5 });
  const users = usersOf(bed.client, { runtimes: options.runtimes, random: randomFrom(options.seed).fork('users') });
  const streams = await startStreamService();
  const network = await startFaultProxy(streams.port);
  const node = startSimulatedNode(bed, { namespaces: users.namespaces, portFor: () => network.port });
  try {
    return await chaosOn({ bed, users, streams, network, node }, options);
  } finally {
    await node.stop();
    await network.close();
    streams.close();
    await bed.stop();
  }
}

interface Scene {
  readonly bed: OutageBed;
  readonly users: ReturnType<typeof usersOf>;
  readonly streams: StreamService;
  /** Between the pods and `streams`. */
  readonly network: FaultProxy;
  readonly node: SimulatedNode;
}

async function chaosOn(scene: Scene, options: ChaosOptions): Promise<ChaosResult> {
  const { bed, users } = scene;
  const { say, harmMs, longestMs } = options;
  const random = randomFrom(options.seed);
  const faults = new Map<string, number>();
  const harm = new AbortController();
  const replicas = await startReplicas(bed, scene.streams);
  const starts = () => replicas.flatMap(({ started }) => started).length;
  try {
    await users.begin();
    say(`${users.subjects.length} workloads, harm for ${Math.round(harmMs / 1000)} s`);
    const timer = setTimeout(() => harm.abort(), harmMs);
    const count = (what: string): void => void faults.set(what, (faults.get(what) ?? 0) + 1);
    const victim = (name: string) => ({ random: random.fork(name), signal: harm.signal, longestMs, count });
    await within(
      'the harm',
      harmMs + 180_000,
      Promise.all([
        ...replicas.map((replica) => harmReplica(replica, victim(replica.name))),
        harmServer(bed, victim('server')),
        harmNetwork(scene.network, victim('network')),
        actUntil(() => users.act(), harm.signal, random.fork('pace')),
        reportProgress(say, { harm: harm.signal, faults, done: users.done, starts }),
      ]),
    );
    clearTimeout(timer);
    say('the harm is over');
    await within('asking once more for all that was asked', options.convergeMs, users.settle()).catch(
      async (error: unknown) => {
        throw new Error(`${String(error)}; ${await conditionOf(replicas)}`, { cause: error });
      },
    );
    say('all is as it was asked for');
    const begun = performance.now();
    const wrong = await converge(scene, options);
    const convergedMs = wrong.length === 0 ? performance.now() - begun : undefined;
    say(
      convergedMs === undefined ? `${wrong.length} complaints` : `converged after ${(convergedMs / 1000).toFixed(1)} s`,
    );
    for (const { metadata } of wrong.length === 0 ? [] : users.subjects.map(({ object }) => object)) {
      const { namespace = '', name = '' } = metadata;
      if (wrong.some((line) => line.includes(` ${namespace}/${name} `)))
        say(`${namespace}/${name}: ${writesOf(bed, namespace, name)}`);
    }
    const late = wrong.length === 0 ? await afterwards(scene, replicas, options) : [];
    return {
      complaints: [...wrong, ...late, ...(await crashesOf(replicas))],
      faults,
      acts: users.done,
      starts: starts(),
      writes: bed.audit.requests().filter(isChange).length,
    };
  } finally {
    harm.abort();
    await Promise.all(replicas.map((replica) => replica.end()));
  }
}

function isChange(request: AuditRequest): boolean {
  return isWrite(request) && !['leases', 'tokenreviews'].includes(request.objectRef?.resource ?? '');
}

/** What the operator wrote to the workload of that name, by whom and when: for a complaint about it. */
function writesOf({ audit }: OutageBed, namespace: string, name: string): string {
  const isIts = ({ objectRef }: AuditRequest): boolean =>
    objectRef?.namespace === namespace && objectRef.name === name && /^(apps|batch)$/.test(objectRef.apiGroup ?? '');
  const writes = audit.requests().filter((request) => isWrite(request) && isIts(request));
  return writes
    .map((request) => {
      const { responseStatus, requestReceivedTimestamp, userAgent = '' } = request;
      return `${requestReceivedTimestamp.slice(11, 23)} ${userAgent.split('/').at(-1)} ${textOf(request)} ${responseStatus?.code}`;
    })
    .join(', ');
}

/** Each replica in one line: for when nothing can be done any more, and the question is who does not serve. */
async function conditionOf(all: readonly Replica[]): Promise<string> {
  const lines = all.map(async ({ name, current }) => {
    const readiness = await current.readiness();
    const failing = readiness?.checks.filter(({ ok }) => !ok).map((check) => `${check.name}: ${check.reason ?? ''}`);
    const last = current.lines.slice(-3).map((line) => JSON.stringify(line));
    return `${name} ${current.isRunning ? `${readiness === undefined ? 'does not answer' : 'answers'} (${failing?.join(', ') ?? ''}) ${last.join(' ')}` : 'does not run'}`;
  });
  return (await Promise.all(lines)).join('; ');
}

/** The promise, or an error that names the phase which took too long: a run that hangs must say where. */
async function within<T>(what: string, ms: number, promise: Promise<T>): Promise<T> {
  const done = await untilAborted(
    promise.then((value) => ({ value })),
    AbortSignal.timeout(ms),
  );
  if (done === undefined) throw new Error(`${what} took longer than ${ms / 1000} s`);
  return done.value;
}

async function actUntil(
  act: () => Promise<void>,
  signal: AbortSignal,
  random: ReturnType<typeof randomFrom>,
): Promise<void> {
  while (!signal.aborted) {
    await act();
    await pause(random.between(20, 600), signal);
  }
}

/** Looks until nothing is wrong, or the time is over; returns what is wrong then. */
async function converge({ bed, users, node }: Scene, { convergeMs, say }: ChaosOptions): Promise<readonly string[]> {
  const end = performance.now() + convergeMs;
  let said = performance.now();
  for (;;) {
    const wrong = await complaints(bed.client, users, node).catch((error: unknown) => [String(error)]);
    if (wrong.length === 0 || performance.now() > end) return wrong;
    if (performance.now() - said > 15_000) {
      said = performance.now();
      say(`still ${wrong.length} complaints, such as: ${[...new Set([wrong[0], wrong.at(-1)])].join('; ')}`);
    }
    await pause(500);
  }
}

async function afterwards(
  scene: Scene,
  replicas: readonly Replica[],
  options: ChaosOptions,
): Promise<readonly string[]> {
  const live = await changeLive(scene, options);
  if (live.length > 0) return live;
  return within(
    'the end of both and a fresh start',
    180_000 + options.convergeMs,
    startAfresh(scene, replicas, options),
  );
}

/** One more change reaches every pod, and replaces none. */
async function changeLive(scene: Scene, options: ChaosOptions): Promise<readonly string[]> {
  const pods = async () => (await scene.bed.client.list(kinds.pod)).items.map(({ metadata }) => metadata.name).join();
  const before = await pods();
  await scene.users.changeLive();
  const wrong = await converge(scene, options);
  const now = await pods();
  return now === before ? wrong : [...wrong, `a live change replaced the pods ${before} by ${now}`];
}

/** The processes end in order; and one that knows nothing of what was finds nothing to write: every status is what it would say. */
async function startAfresh(
  scene: Scene,
  replicas: readonly Replica[],
  options: ChaosOptions,
): Promise<readonly string[]> {
  const { bed, streams } = scene;
  const exits = await Promise.all(replicas.map((replica) => replica.end('stop')));
  const fresh = await bed.startWorking('fresh', { flags: await streams.newReplica() });
  const wrong = await converge(scene, options);
  await untilIdle(fresh);
  const { code } = await fresh.stop();
  const written = bed.requestsOf(fresh).filter(isChange);
  return [
    ...wrong,
    ...(exits.some(({ signal }) => signal === 'SIGKILL') ? ['a replica did not end on SIGTERM'] : []),
    ...(code === 0 ? [] : ['the fresh process did not end in order']),
    ...written.map((request) => `a fresh process found something to write: ${textOf(request)}`),
  ];
}

interface Progress {
  readonly harm: AbortSignal;
  readonly faults: ReadonlyMap<string, number>;
  readonly done: ReadonlyMap<string, number>;
  readonly starts: () => number;
}

/** A line a minute, so that a long run is not silent. */
async function reportProgress(say: (line: string) => void, { harm, faults, done, starts }: Progress): Promise<void> {
  const sum = (counts: ReadonlyMap<string, number>): number => [...counts.values()].reduce((all, one) => all + one, 0);
  while (!harm.aborted) {
    await pause(60_000, harm);
    say(`${sum(done)} changes, ${sum(faults)} faults, ${starts()} starts`);
  }
}
