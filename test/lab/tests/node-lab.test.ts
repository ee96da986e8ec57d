// A whole cluster of one node: pods run, Services answer, policies deny, another lab stands beside it, and nothing is left.
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { existsSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import test, { after, before, describe } from 'node:test';
import { writeDockerArchive } from '../../../scripts/docker-archive.ts';
import { eventually } from '../../support/engine-bed.ts';
import { ensureBinaries, pathOf } from '../build.ts';
import { endProcesses } from '../component.ts';
import { down } from '../down.ts';
import { hostFootprint, leftovers } from '../leftovers.ts';
import { loadImage } from '../load-image.ts';
import { labDir, labKubeconfigPath } from '../locations.ts';
import { ensureBusybox } from '../node/debian-program.ts';
import { ensureNodePackages } from '../node/packages.ts';
import { reportToStderr } from '../progress.ts';
import { runCommand } from '../run-command.ts';
import { readState } from '../state.ts';
import { canRunNode, up } from '../up.ts';

const skip = !canRunNode() && 'a node needs root on Linux';
const names = [`test-${randomBytes(3).toString('hex')}`, `test-${randomBytes(3).toString('hex')}`] as const;
const [first, second] = names;
const wanted = (name: string) => ({ name, isControlPlaneOnly: name === second, context: undefined });

async function kubectl(name: string, ...parameters: readonly string[]): Promise<string> {
  const program = pathOf(await ensureBinaries(['kubectl'], reportToStderr), 'kubectl');
  return runCommand(program, [`--kubeconfig=${labKubeconfigPath(name)}`, ...parameters], { timeoutMs: 180_000 });
}

async function kill(name: string, program: string): Promise<void> {
  const state = readState(name);
  assert.ok(state !== undefined && state.kind !== 'context');
  const processes = state.processes.filter(({ component }) => component === program);
  assert.equal(processes.length, 1);
  await endProcesses(processes, 0);
}

const busybox = (name: string, ...command: readonly string[]): readonly string[] => [
  'run',
  name,
  '--image=lab.local/busybox:1',
  '--image-pull-policy=Never',
  '--restart=Never',
  '--command',
  '--',
  ...command,
];

const denyPolicy = {
  apiVersion: 'networking.k8s.io/v1',
  kind: 'NetworkPolicy',
  metadata: { name: 'deny' },
  spec: { podSelector: { matchLabels: { run: 'server' } }, policyTypes: ['Ingress'] },
};

const fetchFromPod = (url: string): Promise<string> =>
  kubectl(first, 'exec', 'client', '--', 'timeout', '3', 'wget', '-qO-', url);

const untilServed = (url: string, body = 'served\n') =>
  eventually(async () => assert.equal(await fetchFromPod(url), body));

describe('node lab', { skip }, () => {
  let footprint: readonly string[] = [];

  before(async () => {
    await ensureNodePackages(reportToStderr);
    footprint = await hostFootprint();
    await Promise.all(names.map((name) => up(wanted(name), reportToStderr)));
    await kubectl(
      first,
      ...busybox(
        'server',
        'sh',
        '-c',
        'mkdir -p /tmp/w && echo served > /tmp/w/index.html && exec httpd -f -p 8080 -h /tmp/w',
      ),
    );
    await kubectl(first, ...busybox('client', 'sleep', '100000'));
    await kubectl(first, 'expose', 'pod', 'server', '--port=80', '--target-port=8080');
    await kubectl(first, 'wait', '--for=condition=Ready', 'pod/server', 'pod/client', '--timeout=150s');
  });

  after(() => Promise.all(names.map((name) => down(name))));

  test('a Service answers by its name', async () => {
    await untilServed('http://server.default.svc.cluster.local');
  });

  test('the pod and its log are reached through the API server', async () => {
    assert.equal(
      await kubectl(first, 'get', '--raw', '/api/v1/namespaces/default/pods/server:8080/proxy/'),
      'served\n',
    );
    assert.equal(await kubectl(first, 'logs', 'server'), '');
  });

  test('what listens on the host is reached from inside at the host address', async (t) => {
    const state = readState(first);
    assert.ok(state?.kind === 'node');
    const server = createServer((_, response) => response.end('from the host'));
    await new Promise<void>((listening) => server.listen(0, state.hostAddress, listening));
    t.after(() => server.close());
    const address = server.address();
    assert.ok(address !== null && typeof address === 'object');
    await untilServed(`http://${state.hostAddress}:${address.port}`, 'from the host');
  });

  test('a NetworkPolicy denies, and its removal allows again', async () => {
    const file = join(labDir(first), 'policy.json');
    writeFileSync(file, JSON.stringify(denyPolicy));
    await kubectl(first, 'create', '-f', file);
    await eventually(async () => assert.rejects(fetchFromPod('http://server')));
    await kubectl(first, 'delete', '-f', file);
    await untilServed('http://server');
  });

  test('an image archive is loaded once and runs', async () => {
    const [file, tag] = [join(labDir(first), 'loaded.tar'), 'lab.local/loaded:1'];
    const source = await ensureBusybox(reportToStderr);
    writeDockerArchive({ file, tag, entries: [{ path: 'busybox', mode: 0o755, source }], config: { User: '1000' } });
    assert.equal(await loadImage(first, file), true);
    assert.equal(await loadImage(first, file), false);
    const command = ['--restart=Never', '--command', '--', '/busybox', 'echo', 'loaded'];
    await kubectl(first, 'run', 'loaded', `--image=${tag}`, '--image-pull-policy=Never', ...command);
    await kubectl(first, 'wait', '--for=jsonpath={.status.phase}=Succeeded', 'pod/loaded', '--timeout=150s');
    assert.equal(await kubectl(first, 'logs', 'loaded'), 'loaded\n');
  });

  test('a lab that is up is left as it is', async () => {
    const state = readState(first);
    assert.equal((await up(wanted(first), reportToStderr)).isStarted, false);
    assert.deepEqual(readState(first), state);
  });

  test('a second lab knows nothing of the first and outlives it; a dead one is cleared away, or started anew', async () => {
    assert.doesNotMatch(await kubectl(second, 'get', 'pods', '-o', 'name'), /server/);
    await kill(first, 'kubelet');
    await down(first);
    assert.deepEqual(await leftovers(first), []);
    await kubectl(second, 'create', 'namespace', 'forgotten');

    await kill(second, 'kube-scheduler');
    assert.equal((await up(wanted(second), reportToStderr)).isStarted, true);
    assert.doesNotMatch(await kubectl(second, 'get', 'namespaces'), /forgotten/);
  });

  test('after the last is down the host is as it was', async () => {
    await down(second);
    assert.deepEqual([...(await leftovers(first)), ...(await leftovers(second))], []);
    assert.deepEqual(await hostFootprint(), footprint);
    assert.equal(existsSync(labDir(second)), false);
  });
});
