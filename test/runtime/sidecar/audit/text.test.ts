/** What is kept of a caller's text does not keep the rest of it in memory. */

import assert from 'node:assert/strict';
import test from 'node:test';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { hostOf, pathOf } from '../../../../runtime/sidecar/facts/text.ts';
import { sentRequestId } from '../../../../runtime/sidecar/trace/stamp.ts';
import { head } from '../inbound/fixtures.ts';

setFlagsFromString('--expose-gc');
const collect = runInNewContext('gc') as () => void;

function heapBytes(): number {
  collect();
  return process.memoryUsage().heapUsed;
}

const long = 'x'.repeat(50_000);
const requestIdOf = (sent: string) => sentRequestId(head({ headers: { 'x-request-id': sent } }));

for (const [what, sent, cut] of [
  ['a path before a long query', `/a/path/of/some/length?${long}`, pathOf],
  ['a host behind a long password', `user:${long}@weather.team1.svc:8080`, hostOf],
  ['the start of a long request id', long, requestIdOf],
] as const) {
  test(what, () => {
    const bytes = Buffer.from(sent);
    const before = heapBytes();
    const kept = Array.from({ length: 200 }, () => cut(bytes.toString('latin1')));
    const each = (heapBytes() - before) / kept.length;
    assert.ok(each < long.length / 5, `each keeps ${each} bytes`);
  });
}
