/** The Deployment `caller`, which runs `steadyCaller`, and what it has seen. */

import assert from 'node:assert/strict';
import { untilSucceeds } from '../support/until.ts';
import type { Written } from '../support/workload-objects.ts';
import type { Answer, SidecarBed } from './bed.ts';
import { deployment } from './objects.ts';
import { steadyCaller } from './programs.ts';

export type Call = Answer & { readonly url: string; readonly atMs: number; readonly repeatedAfter?: string };

/** `tokens` by URL. Without a CPU request, a busy node stalls the pod for seconds. */
export function callerOf(namespace: string, tokens: Readonly<Record<string, string>>): Written {
  const [env, resources] = [{ CALLS: JSON.stringify(tokens) }, { requests: { cpu: '100m' } }];
  return deployment({ namespace, name: 'caller', program: ['-e', steadyCaller], env, resources });
}

/** The calls to this URL that began at or after `sinceMs`, in the order of their answers. */
export async function callsTo(bed: SidecarBed, url: string, sinceMs = 0, lastLines?: number): Promise<readonly Call[]> {
  const all = (await bed.logOf('caller', 'app', lastLines))
    .split('\n')
    .slice(0, -1)
    .map((line) => JSON.parse(line) as Call);
  return all.filter((call) => call.url === url && call.atMs >= sinceMs);
}

/** Until ten calls in a row, from now on, have this status. */
export async function untilAnswered(bed: SidecarBed, url: string, wanted: number): Promise<void> {
  const sinceMs = Date.now();
  await untilSucceeds(async () => {
    const last = (await callsTo(bed, url, sinceMs, 100)).slice(-10).map((call) => call.status ?? call.error);
    assert.deepEqual(last, Array(10).fill(wanted));
  });
}
