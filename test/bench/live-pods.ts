/** A process of its own that runs the sidecar's stream client for many pods, and says when they have what the parent waits for. */

import { setTimeout as sleep } from 'node:timers/promises';
import { member } from '../../runtime/encoding/json.ts';
import { type Follower, startSidecar } from '../support/followers.ts';

export type Order =
  | { readonly start: readonly string[]; readonly env: Readonly<Record<string, string>>; readonly port: number }
  | { readonly until: 'connected' }
  /** The first `mute` pods do not answer. */
  | { readonly until: 'in-force'; readonly field: string; readonly value: unknown; readonly mute: number };

/** Each order is answered twice: when it is understood, and with the wall-clock time at which it was fulfilled. */
export type Reply = 'understood' | { readonly atMs: number };

const pods: Follower[] = [];
let awaited: (Extract<Order, { until: 'in-force' }> & { readonly left: Set<number> }) | undefined;

const reply = (message: Reply): void => void process.send?.(message);

/** Stands in for the rules and Envoy. */
async function answer(index: number, body: unknown) {
  const order = awaited;
  if (index < (order?.mute ?? 0)) return undefined;
  await sleep(30 * Math.random());
  const isAwaited = order !== undefined && member(body, order.field) === order.value && order.left.delete(index);
  if (isAwaited && order.left.size === 0) {
    awaited = undefined;
    reply({ atMs: Date.now() });
  }
  return { outcome: 'in-force' } as const;
}

async function obey(order: Order): Promise<void> {
  reply('understood');
  if ('start' in order) {
    for (const [index, directory] of order.start.entries()) {
      pods.push(
        startSidecar(directory, order.env, {
          host: '127.0.0.1',
          port: order.port,
          answer: (_, body) => answer(index, body),
        }),
      );
    }
  } else if (order.until === 'in-force') {
    awaited = { ...order, left: new Set([...pods.keys()].slice(order.mute)) };
    return;
  }
  while (pods.some((pod) => pod.problem() !== undefined)) await sleep(20);
  reply({ atMs: Date.now() });
}

process.on('message', (order: Order) => void obey(order));
process.on('disconnect', () => process.exit(0));
