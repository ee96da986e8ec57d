/** Tests the states of the pod's SPIFFE identity and their health messages. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { degradedLine, type IdentityRecord, readyLine, stateAt } from '../../../../runtime/sidecar/spiffe/identity.ts';
import { isSvidRefusal, readX509Svid } from '../../../../runtime/sidecar/spiffe/svid.ts';
import { foreignRoot, id, leafOf, svidFields, svidResponse } from './answers.ts';

const end = '2027-01-01T00:00:00Z';
const read = readX509Svid(svidResponse([svidFields(leafOf({ notAfter: end }))]), undefined);
const svid = isSvidRefusal(read) ? assert.fail(read.detail) : read;
const startedAt = new Date('2026-06-01T00:00:00Z');
const receivedAt = new Date('2026-06-01T00:00:05Z');
const nothing: IdentityRecord = { startedAt, svid: undefined, receivedAt: startedAt, failure: undefined };
const held: IdentityRecord = { startedAt, svid, receivedAt, failure: undefined };
const cut = 'the SPIRE agent does not answer at /run/agent.sock: nothing listens on it';

const none = (reason: string) => `no SPIFFE identity yet: ${reason}`;
const ended = (reason: string) => `the SPIFFE identity ${id} ended at ${end}: ${reason}`;
const notRenewed = `the SPIFFE identity ${id} is not being renewed and expires at ${end}: ${cut}`;
const afterEnd = new Date(Date.parse(end) + 1);
const since = { none: startedAt, held: receivedAt, expired: new Date(end) };

const rows: readonly (readonly [
  what: string,
  IdentityRecord,
  now: Date,
  kind: keyof typeof since,
  degraded?: string,
])[] = [
  ['no answer yet', nothing, receivedAt, 'none', none('the SPIRE agent has not answered yet')],
  ['no agent', { ...nothing, failure: cut }, receivedAt, 'none', none(cut)],
  ['valid', held, receivedAt, 'held'],
  ['valid, without an agent', { ...held, failure: cut }, receivedAt, 'held', notRenewed],
  ['in its last second', held, new Date(end), 'held'],
  ['expired, without an agent', { ...held, failure: cut }, afterEnd, 'expired', ended(cut)],
  ['expired, with a silent agent', held, afterEnd, 'expired', ended('the SPIRE agent has not sent a newer one')],
];
for (const [what, known, now, kind, degraded] of rows) {
  test(`${what}: ${kind}`, () => {
    const state = stateAt(known, now);
    assert.deepEqual([state.kind, state.since, degradedLine(state)], [kind, since[kind], degraded]);
    assert.equal(readyLine(state), kind === 'held' ? undefined : degraded);
  });
}

test('roots that were left out make the identity degraded, in one line', () => {
  const found = readX509Svid(
    svidResponse([svidFields()], {
      'spiffe://a.example': Buffer.from('x'),
      'spiffe://b.example': Buffer.alloc(0),
      'spiffe://c.example': foreignRoot.der,
    }),
    undefined,
  );
  const state = stateAt({ ...held, svid: isSvidRefusal(found) ? assert.fail(found.detail) : found }, receivedAt);
  assert.equal(readyLine(state), undefined);
  assert.match(degradedLine(state) ?? '', /^the bundle of a\.example is left out: .* \(and 1 more\)$/);
});
