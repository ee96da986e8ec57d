/** What the demo prints in its short story and in its details, and how long it says that it still takes. */

import assert from 'node:assert/strict';
import test from 'node:test';
import { narration } from '../../examples/demo/narration.ts';

/** The first two of 19 steps, where the first builds for 300 seconds on an ordinary machine. */
function headings(secondsOfFirst: number): readonly string[] {
  const lines: string[] = [];
  let seconds = 0;
  const tell = narration({ details: { write: (text) => lines.push(text.trim()) } }, 19, () => seconds * 1000);
  tell.step('Cluster', 300);
  seconds = secondsOfFirst;
  tell.step('Images');
  return lines;
}

test('what is built once counts before it is built, and not for each step after it', () => {
  assert.deepEqual(headings(307), [
    '1 of 19. Cluster  (0 s, about 8 min left)',
    '2 of 19. Images  (307 s, about 2 min left)',
  ]);
});

test('a machine that took twice as long is expected to go on so', () => {
  assert.equal(headings(674)[1], '2 of 19. Images  (674 s, about 4 min left)');
});

test('the story has only results and notes, the details have everything, and what led to a failure is kept', () => {
  const [story, details]: [string[], string[]] = [[], []];
  const outputs = {
    story: { write: (text: string) => story.push(text) },
    details: { write: (text: string) => details.push(text) },
  };
  const tell = narration(outputs, 2, () => 0);
  tell.step('Calls');
  tell.show('HTTP 401\nno token');
  tell.result('It refuses.');
  tell.note('Next: look around');
  tell.step('Cards');
  tell.say('signing');
  assert.equal(story.join(''), '   0 s  ✓ It refuses.\nNext: look around\n');
  assert.match(
    details.join(''),
    /Calls.*\n\n {5}HTTP 401\n {5}no token\n\n.*It refuses.*\n.*Next: look around\n\n2 of 2\. Cards/,
  );
  assert.equal(tell.recent(), '\n2 of 2. Cards  (0 s)\n\n   signing\n');
  assert.equal(tell.current(), 'step 2 of 2: Cards');
});
