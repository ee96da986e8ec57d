/** `rossoctl help REASON`: every word of the reference is explained in plain text. */

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import test from 'node:test';
import { reasonHelp, reasonWords } from '../../../runtime/cli/help-reason.ts';
import { cli } from './run-cli.ts';

test('every reason has a plain-text meaning, in which a link becomes the name of its page', () => {
  assert.ok(reasonWords.length > 150, `${reasonWords.length} words`);
  for (const word of reasonWords) {
    const [title = '', text = ''] = reasonHelp(word) ?? [];
    assert.ok(title.startsWith(`${word}: `), title);
    assert.ok(text.length > 10 && !/`|\]\(/.test(text), `${word}: ${text}`);
  }
});

test('every reason of a condition or a decision in the reference is known', () => {
  const page = readFileSync(new URL('../../../docs/reference/conditions.md', import.meta.url), 'utf8');
  const listed = [...page.slice(0, page.indexOf('## Events')).matchAll(/^\| `(\w+)` \|/gm)].map(
    ([, word = '']) => word,
  );
  assert.ok(listed.length > 100, `${listed.length} reasons`);
  assert.deepEqual(
    listed.filter((word) => reasonHelp(word) === undefined),
    [],
  );
});

test('one text for the conditions that share it; letter case does not matter', async () => {
  const { code, out } = await cli(['help', 'Podsrefused']);
  assert.equal(code, 0);
  assert.match(
    out,
    /^PodsRefused: condition Ready of an AgentRuntime, condition PodsInjected of an AgentRuntime, condition PodsReady/,
  );
  assert.equal(out.trimEnd().split('\n').length, 2);
});

test('a condition says what it is about, and its reasons', async () => {
  const { out } = await cli(['help', 'NetworkOpen']);
  assert.match(
    out,
    /^NetworkOpen: condition of an AgentRuntime\n {2}Whether other pods can reach the agent\. .*CardNotVerified/,
  );
});

test('a typo gets a suggestion', async () => {
  const { code, err } = await cli(['help', 'ImagePulFailed']);
  assert.equal(code, 2);
  assert.equal(err, 'rossoctl: ImagePulFailed is neither a command nor a reason; did you mean ImagePullFailed?\n');
});
