/** What was written against a release works on this checkout. README.md says what to do when it does not. */

import assert from 'node:assert/strict';
import test from 'node:test';
import { additions, breaks, type Entry, format, recorded, releasesWith } from './facts.ts';
import { surface } from './surface.ts';

const present = surface();

test('every released name is still there and means the same', () => {
  assert.deepEqual(breaks(recorded('names.txt'), present), []);
});

for (const release of releasesWith('names.txt')) {
  test(`every name of ${release} is still there and means the same`, () => {
    assert.deepEqual(breaks(recorded(release, 'names.txt'), present), []);
  });
}

test('every public name is recorded', () => {
  const added = format(additions(recorded('names.txt'), present));
  assert.ok(added === '', `${added}If these are meant to stay, run: node test/compatibility/record.ts names`);
});

test('a lost name, a lost value and a tighter limit are breaks; a new value and a wider limit are not', () => {
  const released: Entry[] = [['flag --mode', 'on', 'minimum 1', 'maximum 5']];
  assert.deepEqual(breaks(released, [['flag --mode', 'on', 'off', 'maximum 6']]), []);
  assert.match(breaks(released, []).join(), /^flag --mode is gone\. This breaks scripts/);
  const narrowed = breaks(released, [['flag --mode', 'minimum 2', 'maximum 4']]);
  assert.match(narrowed.join(), /has lost: on, minimum 1, maximum 5 /);
});
