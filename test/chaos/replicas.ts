/** Two operator processes, each behind a fault proxy of its own, started again whenever they end, as a kubelet would. */

import { type FaultProxy } from '../support/fault-proxy.ts';
import type { startStreamService } from '../support/followers.ts';
import type { OperatorBed } from '../support/operator-bed.ts';
import type { OperatorProcess } from '../support/operator-process.ts';
import type { Supervised } from '../support/supervised-operator.ts';
import { supervise } from '../support/supervised-operator.ts';

export type StreamService = Awaited<ReturnType<typeof startStreamService>>;
export type Replica = Supervised & { readonly name: string; readonly proxy: FaultProxy };

export function startReplicas(bed: OperatorBed, streams: StreamService): Promise<readonly Replica[]> {
  const starting = ['replica-0', 'replica-1'].map(async (name) => {
    const proxy = await bed.faultProxy();
    const supervised = await supervise(bed, name, {
      port: proxy.port,
      flags: { 'drain-seconds': 1, ...(await streams.newReplica()) },
    });
    return Object.assign(supervised, { name, proxy });
  });
  return Promise.all(starting);
}

/** A line for each process that has ended unexpectedly. */
export async function crashesOf(replicas: readonly Replica[]): Promise<readonly string[]> {
  const crashes: string[] = [];
  for (const operator of replicas.flatMap(({ started }) => started).filter(({ isRunning }) => !isRunning)) {
    const { code, signal } = await operator.exit;
    if (!isExpected(operator, code, signal)) crashes.push(crashReport(operator, code));
  }
  return crashes;
}

/** Killed, or stopped in order or before the program had been loaded. */
function isExpected({ lines }: OperatorProcess, code: number | null, signal: NodeJS.Signals | null): boolean {
  return signal === 'SIGKILL' || code === 0 || (signal === 'SIGTERM' && lines.length === 0);
}

function crashReport({ name, lines, stderr }: OperatorProcess, code: number | null): string {
  const last = lines.slice(-3).map((line) => JSON.stringify(line));
  return `${name} ended with ${code ?? 'a signal'}: ${[...last, stderr.trim()].filter(Boolean).join(' | ')}`;
}
