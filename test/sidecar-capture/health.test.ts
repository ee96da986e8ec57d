/** A sidecar without capabilities notices when the capture rules stop working, and says so in its health. */

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { chownSync } from 'node:fs';
import path from 'node:path';
import { type TestContext, test } from 'node:test';
import { tempDir, until } from '../runtime/process/fixtures.ts';
import { joinScript } from './istio.ts';
import { addresses, cannotCapture, openPodNetwork, standIns } from './pod-network.ts';

const skip = await cannotCapture();
const { pod, pod6, outside } = addresses;

async function openPod(t: TestContext) {
  const network = await openPodNetwork(t);
  const folder = tempDir(t);
  chownSync(folder, 1337, 1337);
  await network.answer(
    'pod',
    standIns.filter(({ name }) => name !== 'health'),
  );
  const health = () => network.dial('pod', [{ to: ['127.0.0.1', 15_125] }])[0] ?? '';
  return {
    ...network,
    health,
    watch: () =>
      network.start('pod', [process.execPath, path.join(import.meta.dirname, 'watcher.ts'), folder, pod, pod6]),
    /** Does `meanwhile` before each look. */
    untilHealth: (expected: RegExp, meanwhile = () => {}) =>
      until(() => {
        meanwhile();
        return expected.test(health());
      }, health),
  };
}

const well = /^capture-rules: ok$/;

test('removed and overridden rules are reported while they last, also after a restart', { skip }, async (t) => {
  const network = await openPod(t);
  network.capture('nft');
  network.sh(joinScript('nftables'));
  const container = await network.watch();
  assert.match(network.health(), well);

  const others = [
    ['PREROUTING', 'neighbour', pod, /capture-refusals: calls to the pod are refused/],
    ['OUTPUT', 'pod', outside, /capture-refusals: calls of the application are refused/],
  ] as const;
  for (const [chain, from, host, says] of others) {
    network.sh(`iptables-nft -t nat -I ${chain} -p tcp --dport 8080 -j ACCEPT`);
    await network.untilHealth(says, () => void network.dial(from, [{ uid: 1000, to: [host, 8080] }]));
    network.sh(`iptables-nft -t nat -D ${chain} 1`);
  }
  await network.untilHealth(well);

  const jumps = [
    ['ip6tables-nft -t nat', 'OUTPUT', '-p tcp -j ROSSOCTL_OUTBOUND', /capture-rules: .*connections are refused/],
    ['iptables-nft', 'OUTPUT', '-p tcp -j ROSSOCTL_DEPARTURE', /capture-rules: .*may pass unchecked/],
    ['ip6tables-nft', 'INPUT', '-j ROSSOCTL_ARRIVAL', /capture-rules: .*may pass unchecked/],
  ] as const;
  for (const [program, chain, jump, says] of jumps) {
    network.sh(`${program} -D ${chain} ${jump}`);
    await network.untilHealth(says);
    network.sh(`${program} -I ${chain} ${jump}`);
    await network.untilHealth(well);
  }

  container.kill('SIGKILL');
  await once(container, 'exit');
  network.sh('nft flush ruleset');
  await network.watch();
  assert.match(network.health(), /capture-rules: .*may pass unchecked/);
});

test('rules that never had a self-test, as those of an earlier release, are not reported', { skip }, async (t) => {
  const network = await openPod(t);
  await network.watch();
  assert.equal(network.health(), 'no checks');
});
