/** docs/reference/agent-cards.md explains every profile and algorithm. */

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import path from 'node:path';
import { test } from 'node:test';
import { algorithmNames } from '../../../runtime/signature/algorithms.ts';
import { profiles } from '../../../runtime/signature/payloads.ts';

const page = readFileSync(path.resolve(import.meta.dirname, '../../../docs/reference/agent-cards.md'), 'utf8');

test('the reasons other than signature failures are explained; the rest are in the reference', () => {
  for (const reason of ['trust-domain-mismatch', 'workload-mismatch'])
    assert.ok(page.includes(`\`${reason}\``), reason);
});

test('every profile and algorithm is there', () => {
  const words = [...profiles.map((profile) => `\`${profile}\``), ...algorithmNames];
  for (const word of words) assert.ok(page.includes(word), word);
});
