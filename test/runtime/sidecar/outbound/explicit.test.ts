/** Tests where the explicit proxy sends each request, and which requests it refuses. */

import assert from 'node:assert/strict';
import test from 'node:test';
import type { Decide, Decision } from '../../../../runtime/sidecar/decision.ts';
import { createExplicit, ownFamilyFirst } from '../../../../runtime/sidecar/outbound/explicit.ts';
import type { HeadSpec } from '../inbound/fixtures.ts';
import { call, placesIn, routesOf } from './fixtures.ts';

const routes = routesOf({ host: 'shut', action: 'deny' }, { host: 'tool', audience: 'tool' });
const book: Readonly<Record<string, readonly string[]>> = {
  tool: ['10.1.0.4'],
  shut: ['10.1.0.5'],
  me: ['10.9.9.9'],
  loop: ['127.0.0.1'],
  odd: ['10.0.0.999'],
  six: ['fd00::4'],
};
const proxy = { address: '127.0.0.1', port: 15123 };
const passing: Decision = { kind: 'pass', reason: 'no-route' };

function bed(outbound: Decide = () => passing) {
  const heads: unknown[] = [];
  const decide = createExplicit({
    outbound: (head, signal) => {
      heads.push(head.destination);
      return outbound(head, signal);
    },
    routes,
    checkAddress: placesIn(book),
    own: ['10.9.9.9'],
    port: 15123,
  });
  const ask = async (spec: HeadSpec) => decide(call({ destination: proxy, ...spec }), new AbortController().signal);
  return { ask, heads };
}

const rows: readonly (readonly [says: string, spec: HeadSpec, wanted: string])[] = [
  ['by its host and port 80', { authority: 'tool' }, 'pass no-route 10.1.0.4:80'],
  ['by its own port', { authority: 'tool:8080' }, 'pass no-route 10.1.0.4:8080'],
  ['by its address', { authority: '10.7.7.7' }, 'pass no-route 10.7.7.7:80'],
  ['by IPv6', { authority: 'six' }, 'pass no-route fd00::4:80'],
  ['to a host without address', { authority: 'nowhere' }, 'refuse unresolved'],
  ['to an unparsable address', { authority: 'odd' }, 'refuse unresolved'],
  ['to no host', { authority: 'a b' }, 'refuse authority'],
  ['to another port of this pod', { authority: '127.0.0.1:8080' }, 'pass no-route 127.0.0.1:8080'],
  ['to the proxy by loopback', { authority: '127.0.0.1:15123' }, 'refuse loop'],
  ['to the proxy by its pod', { authority: 'me:15123' }, 'refuse loop'],
  ['to the proxy by a name', { authority: 'loop:15123' }, 'refuse loop'],
  ['to the proxy by an IPv4-mapped address', { authority: '[::ffff:127.0.0.1]:15123' }, 'refuse loop'],
  ['by https', { authority: 'tool', headers: { ':scheme': 'https' } }, 'refuse not-a-tunnel'],
  ['CONNECT', { method: 'CONNECT', authority: 'tool:443' }, 'pass tunnel 10.1.0.4:443'],
  ['CONNECT without a port', { method: 'CONNECT', authority: 'tool' }, 'refuse authority'],
  ['CONNECT to a closed host', { method: 'CONNECT', authority: 'shut:443' }, 'refuse denied'],
  ['CONNECT to the proxy', { method: 'CONNECT', authority: 'loop:15123' }, 'refuse loop'],
  ['CONNECT to a host without address', { method: 'CONNECT', authority: 'nowhere:443' }, 'refuse unresolved'],
];
for (const [says, spec, wanted] of rows) {
  test(`a request to the proxy, ${says}`, async () => {
    const got = await bed().ask(spec);
    const where = got.kind === 'pass' ? ` ${got.destination?.address}:${got.destination?.port}` : '';
    assert.equal(`${got.kind} ${got.reason}${where}`, wanted);
  });
}

test('the rules see no destination, so they resolve a token’s host themselves, and their address wins', async () => {
  const destination = { address: '10.1.0.4', port: 81 };
  const { ask, heads } = bed(() => ({ kind: 'pass', reason: 'exchange', destination, remove: ['x'] }));
  assert.deepEqual(await ask({ authority: 'tool:81' }), {
    kind: 'pass',
    reason: 'exchange',
    destination,
    remove: ['x', 'proxy-authorization'],
  });
  assert.deepEqual(heads, [undefined]);
});

test('a request inside a tunnel is decided like a captured call', async () => {
  const { ask, heads } = bed();
  const destination = { address: '10.1.0.4', port: 80 };
  assert.equal(await ask({ destination, authority: 'nowhere' }), passing);
  assert.deepEqual(heads, [destination]);
});

test('addresses of the pod’s own IP family come first', async () => {
  const both = async () => ['10.0.0.1', 'fd00::1'];
  assert.deepEqual(await ownFamilyFirst(both, ['10.9.9.9'])('x'), ['10.0.0.1', 'fd00::1']);
  assert.deepEqual(await ownFamilyFirst(both, ['fd00::9'])('x'), ['fd00::1', '10.0.0.1']);
});
