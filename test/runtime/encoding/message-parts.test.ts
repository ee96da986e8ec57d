/** The shared parts of messages: object keys, shortened lists and counted nouns. */

import assert from 'node:assert/strict';
import test from 'node:test';
import { keyText } from '../../../runtime/encoding/object-key.ts';
import { counted, shortClauses, shortList } from '../../../runtime/encoding/sentence.ts';

test('a key has a namespace only if its object has one', () => {
  assert.equal(keyText({ namespace: 'team1', name: 'weather' }), 'team1/weather');
  assert.equal(keyText({ name: 'team1' }), 'team1');
});

test('a list counts only the items that it leaves out', () => {
  const lists = [[], ['a'], ['a', 'b'], ['a', 'b', 'c']];
  assert.deepEqual(
    lists.map((names) => shortList(names, 2)),
    ['', 'a', 'a, b', 'a, b and 1 more'],
  );
  assert.deepEqual(
    lists.map((names) => shortClauses(names, 2)),
    ['', 'a', 'a; b', 'a; b; and 1 more'],
  );
});

test('only a count of one takes the singular', () => {
  assert.deepEqual(
    [counted(0, 'pod'), counted(1, 'pod'), counted(2, 'policy', 'policies')],
    ['0 pods', '1 pod', '2 policies'],
  );
});
