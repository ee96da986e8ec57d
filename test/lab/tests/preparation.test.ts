// Tests the progress messages that are printed while a lab's prerequisites are built.
import assert from 'node:assert/strict';
import test from 'node:test';
import { makeParts, type Part } from '../preparation.ts';

const made: string[] = [];
const part = (name: string, seconds: number, isThere = false): Part => ({
  name,
  seconds: () => Promise.resolve(seconds),
  isThere: () => Promise.resolve(isThere),
  make: () => Promise.resolve(made.push(name)),
});

test('only what is missing is made, counted, and timed as a whole', async () => {
  const lines: string[] = [];
  const parts = [part('Kubernetes', 240), part('packages', 30, true), part('CoreDNS', 70), part('pause', 1)];
  await makeParts(parts, (line) => lines.push(line));
  assert.deepEqual(made, ['Kubernetes', 'CoreDNS', 'pause']);
  assert.deepEqual(lines, [
    '1 of 3: Kubernetes, about 5 min left',
    '2 of 3: CoreDNS, about 1 min left',
    '3 of 3: pause, less than a minute left',
  ]);
});
