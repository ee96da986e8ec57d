/** How long a card's last answer counts, with and without a pod to poll. */

import assert from 'node:assert/strict';
import test from 'node:test';
import {
  createFetchTracker,
  type FetchTarget,
} from '../../../../../runtime/features/agent-card/fetching/fetch-status.ts';
import { bed, card as document, quick } from '../../../polling/poller-bed.ts';
import { card, endpoint } from '../card-fixtures.ts';

const reachable: FetchTarget = { workload: 'uid-d', endpoints: [endpoint], isNew: true, silentSince: undefined };
const away = { ...reachable, endpoints: undefined };

function tracking() {
  const made = bed(() => quick(document('{}')));
  const tracker = createFetchTracker({ poller: made.poller, verdictSyncPeriods: 3, now: () => made.clock.now() });
  return { ...made, tracker };
}

async function answered() {
  const made = tracking();
  made.tracker.with(card(), reachable);
  await made.clock.advance(5);
  made.woken();
  return made;
}

test('without a pod the last answer is valid for three periods; then the card is enqueued as lost', async () => {
  const { tracker, clock, woken, asked } = await answered();
  tracker.with(card(), away);
  await clock.advance(89_999);
  const { received, isLost } = tracker.with(card(), away);
  assert.deepEqual([String(received?.body), isLost, woken().length], ['{}', false, 0]);
  await clock.advance(1);
  assert.deepEqual([woken().length, tracker.with(card(), away).isLost, asked.length], [1, true, 1]);
});

test('a pod that returns is polled at once, and its answer wakes the card even if it is unchanged', async () => {
  const { tracker, clock, woken } = await answered();
  tracker.with(card(), away);
  assert.equal(tracker.with(card(), reachable).isAnswered, false);
  await clock.advance(5);
  assert.deepEqual([woken().length, tracker.with(card(), reachable).isAnswered], [1, true]);
});

test('only an answer ends the lost state, not a longer period or a returning pod', async () => {
  const { tracker, clock } = await answered();
  const patient = card({ syncPeriod: '1h' });
  tracker.with(patient, away);
  await clock.advance(90_000);
  assert.equal(tracker.with(patient, away).isLost, false);
  assert.equal(tracker.with(card(), away).isLost, true);
  assert.equal(tracker.with(patient, away).isLost, true);
  assert.equal(tracker.with(patient, reachable).isLost, true, 'it has not answered yet');
  await clock.advance(5);
  assert.equal(tracker.with(patient, reachable).isLost, false);
});

test('an outage that began under a previous process is counted from its start', async () => {
  const { tracker, clock } = tracking();
  const silentSince = new Date(clock.now().getTime() - 60_000);
  tracker.with(card(), { ...away, silentSince });
  await clock.advance(29_999);
  assert.equal(tracker.with(card(), away).isLost, false);
  await clock.advance(1);
  assert.equal(tracker.with(card(), away).isLost, true);
  tracker.forget(card().metadata.uid ?? '');
  assert.equal(tracker.with(card(), { ...reachable, silentSince }).isLost, true);
  tracker.forget(card().metadata.uid ?? '');
  assert.equal(tracker.with(card(), { ...reachable, silentSince: new Date('no time') }).isLost, true);
});

test('another workload of that name is another agent', async () => {
  const { tracker } = await answered();
  tracker.with(card(), { ...away, workload: undefined });
  assert.equal(tracker.with(card(), { ...reachable, workload: 'uid-e' }).received, undefined);
});

test('a card that is retargeted to an unreadable workload keeps no state of the previous target', async () => {
  const { tracker } = await answered();
  const unreadable = { ...away, workload: undefined };
  assert.ok(tracker.with(card(), unreadable).received, 'the same one');
  const job = card({ targetRef: { apiVersion: 'batch/v1', kind: 'Job', name: 'weather' } });
  assert.equal(tracker.with(job, unreadable).received, undefined);
  assert.equal(tracker.with(card(), unreadable).answeredAt, undefined, 'nor when it is repointed back');
});
