/** Tests how forwarded calls are tracked until Envoy reports their end. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { reportCallEnd } from '../../../../runtime/sidecar/envoy/call-ends.ts';
import { createActiveCalls } from '../../../../runtime/sidecar/ext-proc/active-calls.ts';

function bed() {
  const told: string[] = [];
  const activeCalls = createActiveCalls({ calls: 2, bytes: 100 });
  const tell = (name: string, what: string) => () => void told.push(`${name} ${what}`);
  const add = (name: string, bytes = 1) =>
    activeCalls.add({ ended: tell(name, 'ended'), cut: tell(name, 'cut'), lost: tell(name, 'lost') }, bytes);
  const end = (key: string) => reportCallEnd(`call ${key} 1000 500 0 200 - - HTTP/2 10.0.0.1`, activeCalls);
  return { told, activeCalls, add, end };
}

test('a call ends once, when Envoy reports its key or exits', () => {
  const { told, activeCalls, add, end } = bed();
  const [first, second] = [add('a'), add('b')];
  for (const key of [second, second, 'unknown']) end(key);
  activeCalls.allEnded();
  end(first);
  assert.deepEqual(told, ['b ended', 'a cut']);
});

test('the oldest calls are dropped when the limit on calls or bytes is exceeded', () => {
  const { told, add, end } = bed();
  for (const name of ['a', 'b', 'c']) add(name);
  end(add('large', 100));
  add('next', 100);
  assert.deepEqual(told, ['a lost', 'b lost', 'c lost', 'large ended']);
});
