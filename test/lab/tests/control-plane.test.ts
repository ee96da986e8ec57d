// Tests that a test's own control plane works and leaves nothing behind.
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import test from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { platform } from '../../constructs/synthesized.ts';
import { eventually } from '../../support/engine-bed.ts';
import { apiServerClient } from '../api-server-client.ts';
import { ensureBinaries, pathOf } from '../build.ts';
import { borrowControlPlane, type ControlPlane, startControlPlane } from '../control-plane.ts';
import { isRunning, type ProcessIdentity } from '../process-identity.ts';
import { reportToStderr } from '../progress.ts';
import { prepareReset } from '../reset.ts';
import { runCommand } from '../run-command.ts';

async function kubectl(kubeconfigPath: string, ...parameters: readonly string[]): Promise<string> {
  const program = pathOf(await ensureBinaries(['kubectl'], reportToStderr), 'kubectl');
  return runCommand(program, [`--kubeconfig=${kubeconfigPath}`, ...parameters]);
}

function isReady({ server, certificatesDir }: ControlPlane): Promise<boolean> {
  const client = apiServerClient(server, certificatesDir);
  return client.answers('/readyz').finally(() => client.close());
}

test('two at once serve apart, restart with their data, and leave nothing', async (t) => {
  const [one, two] = await Promise.all([startControlPlane({ name: 'one' }), startControlPlane({ name: 'two' })]);
  t.after(() => Promise.all([one.stop(), two.stop()]));
  await kubectl(one.kubeconfigPath, 'create', 'namespace', 'kept');
  assert.doesNotMatch(await kubectl(two.kubeconfigPath, 'get', 'namespaces', '-o', 'name'), /kept/);
  await one.stopApiServer({ isGraceful: true });
  assert.equal(await isReady(one), false);
  assert.equal(await isReady(two), true);
  await one.startApiServer();
  assert.match(await kubectl(one.kubeconfigPath, 'get', 'namespaces', '-o', 'name'), /kept/);
  const processes = [...one.processes(), ...two.processes()];
  assert.equal(processes.length, 4);
  await Promise.all([one.stop(), two.stop()]);
  assert.deepEqual(processes.filter(isRunning), []);
  assert.equal(existsSync(one.dir) || existsSync(two.dir), false);
});

test('tokens are issued, admission policies are served and requests are written to the audit log', async (t) => {
  const plane = await borrowControlPlane({ name: 'audit', withControllerManager: true });
  t.after(() => plane.stop());
  const token = await kubectl(plane.kubeconfigPath, 'create', 'token', 'default', '--audience=test');
  assert.equal(token.split('.').length, 3);
  const served = await kubectl(
    plane.kubeconfigPath,
    'api-resources',
    '--api-group=admissionregistration.k8s.io',
    '-o',
    'name',
  );
  const clusterIp = await kubectl(
    plane.kubeconfigPath,
    'get',
    'service',
    'kubernetes',
    '-o',
    'jsonpath={.spec.clusterIP}',
  );
  assert.match(clusterIp, /^127\./, 'a call to a Service stays on this machine');
  assert.match(served, /validatingadmissionpolicies/);
  const records = readFileSync(plane.auditLogPath ?? '', 'utf8')
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line) as AuditRecord);
  const issued = records.filter(
    ({ user, objectRef }) => user.username === 'lab-admin' && objectRef?.subresource === 'token',
  );
  assert.equal(issued.length, 1);
});

interface AuditRecord {
  readonly user: { readonly username: string };
  readonly objectRef?: { readonly subresource?: string };
}

test('a mistaken flag is reported with the component and the end of its log', async () => {
  await assert.rejects(startControlPlane({ flags: { apiServer: ['--no-such-flag'] } }), (error: Error) => {
    assert.match(error.message, /kube-apiserver ended; its log is .*kube-apiserver\.log/);
    assert.match(error.message, /unknown flag: --no-such-flag/);
    return true;
  });
});

test('a killed test process takes its control plane with it', {
  skip: process.platform !== 'linux' && 'needs Linux',
}, async () => {
  const module = JSON.stringify(join(import.meta.dirname, '../control-plane.ts'));
  const script = `import { startControlPlane } from ${module};
    const plane = await startControlPlane();
    console.log(JSON.stringify(plane.processes()));
    setInterval(() => {}, 1000);`;
  const child = spawn(process.execPath, ['--input-type=module-typescript', '-e', script], {
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  const [line] = (await once(child.stdout, 'data')) as [Buffer];
  const processes = JSON.parse(line.toString()) as readonly ProcessIdentity[];
  assert.ok(processes.length > 0 && processes.every(isRunning));
  child.kill('SIGKILL');
  for (let waited = 0; processes.some(isRunning) && waited < 60_000; waited += 50) await sleep(50);
  assert.deepEqual(processes.filter(isRunning), []);
});

test('a reset undoes what was created, changed and deleted, admission policies and CRDs included', async (t) => {
  const plane = await startControlPlane({ name: 'reset' });
  t.after(() => plane.stop());
  const run = (...words: readonly string[]) => kubectl(plane.kubeconfigPath, ...words);
  const state = () =>
    run(
      'get',
      'namespaces,clusterroles,crds,validatingadmissionpolicies',
      '-o',
      'custom-columns=:.metadata.name,:.metadata.labels',
    );
  const reset = await prepareReset(plane);
  const initial = await state();
  const file = join(plane.dir, 'platform.json');
  writeFileSync(file, JSON.stringify({ apiVersion: 'v1', kind: 'List', items: platform() }));
  await run('apply', '--server-side', '--validate=false', '-f', file);
  await run('label', 'namespace', 'default', 'changed=yes');
  await run('delete', 'clusterrole', 'view');
  const labelled = () => run('run', 'agent', '--image=a', '--labels=rossoctl.io/type=agent', '--dry-run=server');
  await run('create', 'serviceaccount', 'default');
  await eventually(() => assert.rejects(labelled(), /rossoctl/));

  await reset();
  assert.equal(await state(), initial);
  await run('create', 'serviceaccount', 'default');
  await labelled();
});
