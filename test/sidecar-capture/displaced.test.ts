/** When another program removes our redirects or gets ahead of them, no connection passes around the proxy. */

import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { joinScript, meshMark as mark, ztunnel } from './istio.ts';
import { addresses, both, type Call, cannotCapture, openPodNetwork, standIns } from './pod-network.ts';

const skip = await cannotCapture();
const { pod, pod6, outside, outside6 } = addresses;
const app = 1000;

const inward = [pod, pod6].map((host): Call => ['a call', 'neighbour', { to: [host, 8080] }, 'refused']);
const outward = [outside, outside6].map(
  (host): Call => ['the application outward', 'pod', { uid: app, to: [host, 80] }, 'refused'],
);
const delivered = [pod, pod6].map((host): Call => ['the mesh delivers', 'pod', { mark, to: [host, 8080] }, 'refused']);
const health: Call = ['the sidecar can still be asked why', 'neighbour', { to: [pod, 15_125] }, 'health 15125'];

const forBoth = (backend: string, ...commands: readonly string[]) =>
  ['iptables', 'ip6tables'].flatMap((name) => commands.map((each) => `${name}-${backend} ${each}`)).join('\n');

async function openPod(t: TestContext, backend: 'nft' | 'legacy', more = both({ name: 'other', port: 4143 })) {
  const network = await openPodNetwork(t);
  const web = both({ name: 'web', port: 80 });
  await Promise.all([network.answer('pod', [...standIns, ...more]), network.answer('neighbour', web)]);
  network.capture(backend);
  return network;
}

/** Each is put first in the chain, and removed again afterwards. */
const ahead: readonly (readonly [chain: string, target: string, calls: readonly Call[]])[] = [
  ['PREROUTING', 'REDIRECT --to-ports 4143', inward],
  ['PREROUTING', 'REDIRECT --to-ports 15123', inward],
  ['PREROUTING', 'ACCEPT', inward],
  ['OUTPUT', 'REDIRECT --to-ports 4143', [...outward, ...delivered]],
  ['OUTPUT', 'REDIRECT --to-ports 15124', outward],
  ['OUTPUT', 'DNAT --to-destination :15123', outward],
  ['OUTPUT', 'ACCEPT', [...outward, ...delivered]],
];

test('what another rule takes from our redirects is refused', { skip }, async (t) => {
  const network = await openPod(t, 'nft');
  for (const [chain, target, calls] of ahead) {
    network.sh(forBoth('nft', `-t nat -I ${chain} -p tcp -j ${target}`));
    network.expect(calls.map(([says, ...rest]): Call => [`${chain} ${target}: ${says}`, ...rest]));
    network.sh(forBoth('nft', `-t nat -D ${chain} 1`));
  }
});

test('without the tables nat, mangle and raw nothing passes', { skip }, async (t) => {
  const network = await openPod(t, 'legacy');
  for (const table of ['nat', 'mangle', 'raw']) {
    network.sh(forBoth('legacy', `-t ${table} -F`));
    network.expect([...inward, ...outward, ...delivered, health]);
  }
});

test('a redirect in a table of nftables with a higher priority is refused', { skip }, async (t) => {
  const network = await openPod(t, 'legacy');
  const chain = (hook: string) =>
    `chain ${hook} { type nat hook ${hook} priority -110; meta l4proto tcp redirect to :4143; }`;
  network.sh(`nft -f - <<END\ntable inet other {\n${chain('prerouting')}\n${chain('output')}\n}\nEND`);
  network.expect([...inward, ...outward]);
});

test('in the mesh, without our redirects, ztunnel reaches neither the application nor its callees', {
  skip,
}, async (t) => {
  const network = await openPod(t, 'nft', ztunnel);
  network.sh(joinScript('nftables'));
  network.sh(forBoth('nft', '-t nat -F'));
  network.expect([...inward, ...outward, ...delivered]);
  network.sh(forBoth('nft', '-t mangle -F', '-t raw -F'));
  // The reset goes to the address from which ztunnel calls, which is its caller's.
  const fromCaller = { mark, to: [pod, 8080] as const, source: outside, timeoutSeconds: 0.5 };
  network.expect([...outward, ...delivered, ['the mesh delivers for a caller', 'pod', fromCaller, 'timeout']]);
});

test('Istio’s sidecar, which would deliver as the proxy’s user, gets no call ahead of us', { skip }, async (t) => {
  const network = await openPod(t, 'nft', both({ name: 'istio-proxy', port: 15_006, uid: 1337 }));
  network.sh(forBoth('legacy', '-t nat -A PREROUTING -p tcp -j REDIRECT --to-ports 15006'));
  const calls = [pod, pod6].map((host) => ({ to: [host, 8080] as const, timeoutSeconds: 0.5 }));
  assert.deepEqual(network.dial('neighbour', calls), ['timeout', 'timeout']);
  network.expect([['an excluded port', 'neighbour', { to: [pod, 9000] }, 'istio-proxy 15006']]);
});
