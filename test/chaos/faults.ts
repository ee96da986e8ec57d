/** What is done to the operator, to its API server and to the pods' network: one fault at a time for each victim, chosen at random. */

import type { Fault, FaultProxy } from '../support/fault-proxy.ts';
import type { OutageBed } from '../support/operator-bed.ts';
import { pause } from './pause.ts';
import type { Random } from './random.ts';
import type { Replica } from './replicas.ts';

const replicaFaults = {
  'kill -9': 3,
  SIGTERM: 2,
  SIGSTOP: 2,
  reset: 3,
  silence: 1,
  'black hole': 2,
  refuse: 2,
  slow: 1,
};
const serverFaults = { killed: 2, 'stopped gracefully': 1 };

export interface FaultOptions {
  readonly random: Random;
  readonly signal: AbortSignal;
  /** Longest time a process stands still or a connection is a black hole, in milliseconds. */
  readonly longestMs: number;
  readonly count: (what: string) => void;
}

/** Harms one replica again and again until the signal; then leaves it whole. */
export async function harmReplica(replica: Replica, options: FaultOptions): Promise<void> {
  const { proxy } = replica;
  const { random, signal, longestMs, count } = options;
  const during = async (fault: Fault): Promise<void> => {
    proxy.set(fault);
    await pause(random.between(500, longestMs), signal);
    proxy.set({ mode: 'pass' });
  };
  const inject: Record<keyof typeof replicaFaults, () => unknown> = {
    'kill -9': () => replica.current.kill(),
    SIGTERM: () => replica.current.signal('SIGTERM'),
    SIGSTOP: () => stopped(replica, random.between(500, longestMs), signal),
    reset: () => proxy.reset(),
    silence: () => proxy.silence(),
    'black hole': () => during({ mode: 'black-hole' }),
    refuse: () => during({ mode: 'refuse' }),
    slow: () => during({ mode: 'slow', bytesPerSecond: 20_000 }),
  };
  while (!signal.aborted) {
    await pause(random.between(1_000, 8_000), signal);
    if (signal.aborted) return;
    const what = random.weighted(replicaFaults);
    count(what);
    await inject[what]();
  }
}

async function stopped(replica: Replica, ms: number, signal: AbortSignal): Promise<void> {
  const process = replica.current;
  process.signal('SIGSTOP');
  await pause(ms, signal);
  process.signal('SIGCONT');
}

/** Cuts all pods off from the operator now and then. */
export async function harmNetwork(
  proxy: FaultProxy,
  { random, signal, longestMs, count }: FaultOptions,
): Promise<void> {
  while (!signal.aborted) {
    await pause(random.between(5_000, 20_000), signal);
    if (signal.aborted) return;
    const mode = random.pick(['refuse', 'black-hole'] as const);
    count(`pods' network: ${mode}`);
    proxy.set({ mode });
    await pause(random.between(500, longestMs), signal);
    proxy.set({ mode: 'pass' });
    // The proxy has thrown bytes away, which TCP would have sent again.
    proxy.reset();
  }
}

/** Restarts the API server now and then. */
export async function harmServer(
  { plane }: OutageBed,
  { random, signal, longestMs, count }: FaultOptions,
): Promise<void> {
  while (!signal.aborted) {
    await pause(random.between(15_000, 45_000), signal);
    if (signal.aborted) return;
    const what = random.weighted(serverFaults);
    count(`API server ${what}`);
    await plane.stopApiServer({ isGraceful: what !== 'killed' });
    await pause(random.between(0, longestMs / 2), signal);
    await plane.startApiServer();
  }
}
