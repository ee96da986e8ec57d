/** What the Deployment `caller`, which runs `steadyCaller`, has seen. */

import assert from 'node:assert/strict';
import { untilSucceeds } from '../support/until.ts';
import type { Answer, SidecarBed } from './bed.ts';

export type Call = Answer & { readonly url: string; readonly atMs: number };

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
