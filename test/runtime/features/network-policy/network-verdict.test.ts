/** When an agent's network is open: each row breaks one requirement of a valid verdict. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { networkVerdictOf } from '../../../../runtime/features/network-policy/network-verdict.ts';
import { type CardVerdict, judgedPart } from '../../../../runtime/workload/cards/verdicts.ts';
import { type CardShape, card, condition, now, reachedOf, statusOf } from './fixtures.ts';

const other = { apiVersion: 'apps/v1', kind: 'StatefulSet', name: 'weather' };
const inMinutes = (minutes: number): string => new Date(now.getTime() + minutes * 60_000).toISOString();
const ends = (certificateExpires: string): CardShape => ({ status: statusOf('True', { certificateExpires }) });

const opened = judgedPart(card());

interface Row {
  readonly what: string;
  readonly shape: CardShape;
  readonly why?: RegExp;
}

/** The result for a fresh verdict, and for a status stored before this process started. */
const rows: readonly Row[] = [
  { what: 'verified', shape: { verified: 'True' } },
  { what: 'no status at all', shape: {}, why: /no verdict on its card yet/ },
  {
    what: 'a status without a verdict',
    shape: { status: { conditions: [condition('Synced', 'True')] } },
    why: /no verdict/,
  },
  { what: 'not verified', shape: { verified: 'False' }, why: /not verified \(SignatureInvalid\)/ },
  { what: 'not known', shape: { verified: 'Unknown' }, why: /not verified/ },
  {
    what: 'ready is no verdict',
    shape: { status: { conditions: [condition('Ready', 'True'), condition('Bound', 'True')] } },
    why: /no verdict/,
  },
  { what: 'a certificate that ends later', shape: ends(inMinutes(1)) },
  { what: 'a certificate that ends now', shape: ends(inMinutes(0)), why: /expired/ },
  { what: 'a certificate that has ended', shape: ends(inMinutes(-60)), why: /expired/ },
  { what: 'an end that cannot be read', shape: ends('some day'), why: /expired/ },
];

for (const { what, shape, why } of rows) {
  test(`${what}: ${why === undefined ? 'open' : 'closed'}, also after a restart`, () => {
    for (const reached of [reachedOf(card(shape)), undefined]) {
      const verdict = networkVerdictOf(card(shape), now, { reached, opened });
      assert.equal(verdict.isOpen, why === undefined);
      if (!verdict.isOpen) assert.match(verdict.why, why ?? /^$/);
    }
  });
}

test('the card is requeued for the certificate’s expiry, to the millisecond', () => {
  for (const reached of [reachedOf(card(ends(inMinutes(2)))), undefined]) {
    const verdict = networkVerdictOf(card(ends(inMinutes(2))), now, { reached, opened });
    assert.deepEqual(verdict, { isOpen: true, afterMs: 120_000 });
  }
  const verified = card({ verified: 'True' });
  assert.deepEqual(networkVerdictOf(verified, now, { reached: reachedOf(verified), opened }), { isOpen: true });
});

const good: CardVerdict = { isVerified: true, reason: 'SignatureVerified', about: opened, expires: inMinutes(5) };
const refused: CardVerdict = { isVerified: false, reason: 'Expired', about: opened };

test('a forged status does not open, close or prolong anything', () => {
  const forged = card(ends(inMinutes(600_000)));
  assert.equal(networkVerdictOf(forged, now, { reached: refused, opened }).isOpen, false);
  assert.deepEqual(networkVerdictOf(forged, now, { reached: good, opened }), { isOpen: true, afterMs: 300_000 });
  assert.equal(networkVerdictOf(card({ verified: 'False' }), now, { reached: good, opened: undefined }).isOpen, true);
});

test('a stored status never opens a closed network, since its writer and rules are unknown', () => {
  const verdict = networkVerdictOf(card(ends(inMinutes(5))), now, { reached: undefined, opened: undefined });
  assert.deepEqual(verdict, { isOpen: false, why: 'there is no verdict on its card yet' });
});

test('a verdict holds when only unrelated spec fields are edited', () => {
  const isOpen = (spec: NonNullable<CardShape['spec']>) =>
    [good, undefined].map((reached) => {
      const edited = card({ verified: 'True', generation: 2, spec });
      return networkVerdictOf(edited, now, { reached, opened }).isOpen;
    });
  assert.deepEqual(isOpen({ syncPeriod: '5m' }), [true, true]);
  assert.deepEqual(isOpen({ identityBinding: {} }), [true, true]);
  assert.deepEqual(isOpen({ identityBinding: { scope: 'workload' } }), [false, false]);
  assert.deepEqual(isOpen({ targetRef: other }), [false, false]);
});
