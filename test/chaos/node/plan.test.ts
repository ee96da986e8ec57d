/** The plan of a chaos run on a node follows from its seed, covers every step, and asks for nothing impossible. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { after, atStart, cycle, planOf, type Round, roundBack, roundText } from './plan.ts';

function roundsOf(seed: number, count = 60): Round[] {
  const plan = planOf(seed);
  return Array.from({ length: count }, () => plan.next().value);
}

const plans = Array.from({ length: 30 }, (_, seed) => roundsOf(seed + 1));

test('a seed always gives the same rounds, and another seed gives others', () => {
  assert.deepEqual(roundsOf(1), plans[0]);
  assert.equal(new Set(plans.map((rounds) => rounds.map(roundText).join())).size, plans.length);
});

test('every round has a fault and an action, and every kind of both occurs', () => {
  const rounds = plans.flat();
  assert.ok(rounds.every(({ faults, actions }) => faults.length > 0 && actions.length > 0));
  const kindsOf = (list: 'faults' | 'actions') =>
    [...new Set(rounds.flatMap((round) => round[list].map(({ kind }) => kind)))].sort().join();
  assert.equal(kindsOf('faults'), 'api-server,configmap,keycloak,operator,sidecar');
  assert.equal(kindsOf('actions'), 'edit,evict,grant,quarantine,release,restore,roll out,scale,upgrade,withdraw');
});

test('each quarantine, release, withdrawal, grant and scaling changes something, and the way back leads to the start', () => {
  for (const rounds of plans) {
    let wanted = atStart;
    for (const action of rounds.flatMap(({ actions }) => actions)) {
      const next = after(wanted, action);
      const isChange = Object.values(next).flat().length !== Object.values(wanted).flat().length;
      assert.equal(isChange, ['quarantine', 'release', 'withdraw', 'grant', 'scale'].includes(action.kind));
      wanted = next;
    }
    assert.deepEqual(roundBack(wanted).actions.reduce(after, wanted), atStart);
  }
});

test('nothing restarts the witness, and the operator is replaced only early in a cycle', () => {
  for (const [index, round] of plans.flatMap((rounds) => [...rounds.entries()])) {
    const text = roundText(round);
    assert.doesNotMatch(text, /(roll out|evict|scale|restore|quarantine|sidecar of) witness/);
    if (index % cycle.rounds >= cycle.withNewOperators) assert.doesNotMatch(text, /upgrade|no replicas|its leader/);
  }
});

test("no sidecar is killed while Kubernetes takes the agent's other pod away", () => {
  for (const text of plans.flat().map(roundText)) {
    const victim = /sidecar of (\w+)/.exec(text)?.[1];
    assert.doesNotMatch(text, new RegExp(`(evict|restore) ${victim}`));
    if (victim === 'stock') assert.doesNotMatch(text, /roll out stock|upgrade|resources/);
  }
});
