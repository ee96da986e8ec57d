/** Which pods are polled for a card, and in which order. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Pod } from '../../../../../runtime/api/kubernetes.ts';
import { candidatePods, readyPods } from '../../../../../runtime/features/agent-card/endpoint/ready-pods.ts';
import { endpoint } from '../../../polling/poller-bed.ts';
import { pod } from '../endpoint-fixtures.ts';

const made = (name: string, minute: number, labels: Readonly<Record<string, string>> = {}): Pod => {
  const one = pod(name, ['10.1.0.1'], { labels });
  const creationTimestamp = `2026-01-01T00:${String(minute).padStart(2, '0')}:00Z`;
  return { ...one, metadata: { ...one.metadata, creationTimestamp } };
};
const old = { 'pod-template-hash': 'old' };
const young = { 'pod-template-hash': 'young' };

const rows: readonly (readonly [what: string, pods: readonly Pod[], order: string])[] = [
  ['pods of the newest revision first', [made('a', 1, old), made('b', 9, young)], 'b a'],
  [
    'in a revision the oldest first, so that one more replica changes nothing',
    [made('a', 3, old), made('b', 2, old), made('c', 1, old)],
    'c b a',
  ],
  [
    'a revision is as old as its first pod: recreating an old pod does not make it new',
    [made('a', 1, old), made('b', 20, old), made('c', 9, young)],
    'c a b',
  ],
  [
    'of a StatefulSet by its own label',
    [made('a', 1, { 'controller-revision-hash': 'x-1' }), made('b', 9, { 'controller-revision-hash': 'x-2' })],
    'b a',
  ],
  ['without revisions the oldest first', [made('b', 2), made('a', 5)], 'b a'],
  ['of one time by name', [made('b', 2), made('a', 2)], 'a b'],
  [
    'not one that is not ready, or has no address',
    [pod('a', ['10.1.0.1'], { ready: 'False' }), pod('b', []), { ...pod('c', []), status: {} }, made('d', 1)],
    'd',
  ],
];
for (const [what, pods, order] of rows)
  test(`order: ${what}`, () => {
    const names = readyPods(pods).map(({ name }) => name);
    assert.equal(names.join(' '), order);
  });

test('a ready pod has its revision and addresses', () => {
  const [one] = readyPods([pod('a', ['10.1.0.1', 'fd00::1'], { labels: young })]);
  assert.deepEqual([one?.revision, one?.addresses.includes('fd00::1')], ['young', true]);
});

/** `3 of b`: b0, b1, b2, of revision b. */
const of = (text: string) =>
  text.split(', ').flatMap((part) => {
    const [count = '', revision = ''] = part.split(' of ');
    return Array.from({ length: Number(count) }, (_, i) => ({ ...endpoint(`${revision}${i}`), revision }));
  });

const candidates: readonly (readonly [what: string, pods: string, polled: string])[] = [
  ['few: all, an older one third', '3 of b, 2 of a', 'b0 b1 a0 b2 a1'],
  ['one revision: in their order, eight at most', '12 of a', 'a0 a1 a2 a3 a4 a5 a6 a7'],
  ['nine new ones push out none of the old revision', '9 of b, 4 of a', 'b0 b1 a0 b2 b3 b4 b5 b6'],
  ['each of three', '9 of c, 9 of b, 9 of a', 'c0 c1 b0 a0 c2 c3 c4 c5'],
  [
    'the newest ones of more than fit',
    '1 of i, 1 of h, 1 of g, 1 of f, 1 of e, 1 of d, 1 of c, 1 of b, 1 of a',
    'i0 h0 g0 f0 e0 d0 c0 b0',
  ],
  ['a single one', '1 of a', 'a0'],
  ['none', '0 of a', ''],
];
for (const [what, pods, polled] of candidates)
  test(`candidates: ${what}`, () => {
    const names = candidatePods(of(pods)).map(({ pod }) => pod);
    assert.equal(names.join(' '), polled);
  });
