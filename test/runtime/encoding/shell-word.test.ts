/** A quoted word reaches a command unchanged. */

import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import test from 'node:test';
import { shellWord } from '../../../runtime/encoding/shell-word.ts';

test('a shell reads each quoted text as that one word, and plain names stay plain', () => {
  const texts = ['', 'my cluster', "it's", '$HOME', 'a;b', '*', '~'];
  const printed = execFileSync('sh', ['-c', `printf '%s\\n' ${texts.map(shellWord).join(' ')}`], { encoding: 'utf8' });
  assert.deepEqual(printed.split('\n').slice(0, -1), texts);
  assert.equal(shellWord('arn:aws:eks:eu-west-1:1:cluster/a'), 'arn:aws:eks:eu-west-1:1:cluster/a');
});
