/** When the secret of a client is due for rotation, and what holds a rotation back. */

import assert from 'node:assert/strict';
import test from 'node:test';
import { rotationNeed } from '../../../../runtime/features/client-registration/realm/rotation.ts';

const [hourMs, dayMs] = [3_600_000, 86_400_000];
const usual = { ageMs: 0, served: '', request: '', secretDays: 90, maker: undefined as string | undefined, pod: '' };

const rows: readonly (readonly [string, Partial<typeof usual>, string, (number | undefined)?, RegExp?])[] = [
  ['a young secret', { ageMs: 90 * dayMs - 1 }, 'none'],
  ['an old secret', { ageMs: 90 * dayMs }, 'scheduled'],
  ['an old secret with secretDays 0', { ageMs: 900 * dayMs, secretDays: 0 }, 'none'],
  ['a first request', { request: 'a' }, 'requested'],
  ['a request that was served', { request: 'a', served: 'a' }, 'none'],
  ['a second request within an hour', { request: 'b', served: 'a', ageMs: hourMs - 5 }, 'held', 5, /an hour/],
  ['a second request after an hour', { request: 'b', served: 'a', ageMs: hourMs }, 'requested'],
  ['an old secret that Helm wrote', { ageMs: 90 * dayMs, maker: 'helm' }, 'held', undefined, /helm/],
  ['a request for a secret that Helm wrote', { request: 'a', maker: 'helm' }, 'requested'],
  ['an old secret with an old sidecar', { ageMs: 90 * dayMs, pod: 'p-1' }, 'held', undefined, /pod p-1/],
  ['a request with an old sidecar', { request: 'a', pod: 'p-1' }, 'held', 30_000, /pod p-1/],
];

for (const [what, given, kind, retryMs, note = /^$/] of rows) {
  test(`${what}: ${kind}`, () => {
    const { ageMs, served, pod, ...rest } = { ...usual, ...given };
    const secret = { value: 's', sinceMs: 0, request: served };
    const need = rotationNeed({ ...rest, secret, nowMs: ageMs, unfitPods: () => (pod === '' ? [] : [pod]) });
    assert.deepEqual([need.kind, 'retryMs' in need ? need.retryMs : undefined], [kind, retryMs]);
    assert.match('note' in need ? need.note : '', note);
  });
}
