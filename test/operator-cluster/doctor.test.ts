/** `rossoctl doctor`, `status` and `explain` against a real API server: before an install, with few rights, with a typo, without an operator. */

import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { describe, test } from 'node:test';
import type { CheckOutcome } from '../../runtime/api/checks.ts';
import { kinds } from '../../runtime/api/kinds.ts';
import { install } from '../../runtime/api/names.ts';
import { cli } from '../runtime/cli/run-cli.ts';
import { eventually } from '../support/engine-bed.ts';
import { untilSays } from '../support/enrolments.ts';
import { eventsOf } from '../support/events.ts';
import { startFaultProxy } from '../support/fault-proxy.ts';
import { useOperatorBed } from '../support/operator-bed.ts';
import { applyAll, platformObjects, tokenOf } from '../support/operator-platform.ts';
import { createNamespace, platformConfig, putConfigMap, runtimeFor, workload } from '../support/workload-objects.ts';
import { trustBundle } from './doctor-bed.ts';
import { faultsOneByOne } from './doctor-faults.ts';
import { enrol, stored } from './objects.ts';

const bed = await useOperatorBed('doctor', {
  platform: { verification: { requireSignature: true, trustBundle } },
  without: ['CustomResourceDefinition', 'MutatingWebhookConfiguration'],
});
const { client } = bed;

const rossoctl = (...argv: readonly string[]) => cli([...argv, '--kubeconfig', bed.plane.kubeconfigPath]);

/** `result: message` of one check. */
async function checked(id: string): Promise<string> {
  const { out } = await rossoctl('doctor', '--json');
  const { checks } = JSON.parse(out) as { readonly checks: readonly (CheckOutcome & { readonly id: string })[] };
  const found = checks.find((check) => check.id === id);
  return `${found?.result}: ${found?.message}`;
}

test('before an install an administrator may go on, without a warning that SPIRE is missing', async () => {
  const { code, out } = await rossoctl('doctor', '--before-install');
  assert.equal(code, 0);
  assert.match(
    out,
    /^ok +cluster +kubernetes-version, install-rights, openshift\nunknown +clocks .*\nok +identity +spire\n$/,
  );
  assert.match(await checked('crds'), /^failed: The CRD agent\w+\.agent\.rossoctl\.dev does not exist/);
  assert.match(await checked('webhook-reachable'), /^failed: .*is not registered/);
});

test('an account without rights may not install; what it may not look at is unknown, which is no success', async () => {
  let token = '';
  await eventually(async () => {
    token = await tokenOf(bed.transport, { namespace: 'default', name: 'default' });
  });
  const kubeconfig = bed.kubeconfigOf(token);
  const early = await cli(['doctor', '--before-install', '--kubeconfig', kubeconfig]);
  assert.equal(early.code, 1);
  assert.match(early.out, /^failed +install-rights +You may not create namespaces, customresourcedefinitions/m);
  const { code, out } = await cli(['doctor', '--kubeconfig', kubeconfig]);
  assert.equal(code, 2, out);
  assert.match(out, /^unknown +leader +Not checked: you may not get leases in namespace rossoctl-system\.$/m);
  assert.match(
    out,
    /^unknown +rights, .* you may not get a token of ServiceAccount rossoctl-system\/rossoctl-fleet-viewer/m,
  );
});

test('an operator that has ended fails doctor and status, and shows in status -w', async (t) => {
  await bed.installRest();
  const times = {
    'lease-duration-seconds': 137,
    'lease-renew-deadline-seconds': 107,
    'lease-retry-period-seconds': 26,
  };
  const operator = await bed.startWorking('only', { flags: { 'leader-elect': 'true', ...times } });
  const { spec } = await client.get(kinds.lease, { namespace: install.namespace, name: install.lease });
  assert.equal(spec?.leaseDurationSeconds, 137);
  await eventually(async () => assert.match(await checked('webhook-reachable'), /^ok/));
  assert.deepEqual(await rossoctl('status', '--exit-code'), { code: 1, out: 'There are no AgentRuntimes.\n', err: '' });
  const idle = workload('Deployment', 'default', 'idle', { replicas: 0 });
  await applyAll(client, [runtimeFor(idle), idle]);
  assert.equal((await rossoctl('status', '--wait', '2m')).code, 0);
  const watching = spawn(process.execPath, [
    'bin/rossoctl.js',
    'status',
    '-w',
    '--kubeconfig',
    bed.plane.kubeconfigPath,
  ]);
  t.after(() => watching.kill());
  let shown = '';
  watching.stdout.setEncoding('utf8').on('data', (text: string) => (shown += text));
  await eventually(() => assert.match(shown, /^default +idle /m));
  await operator.stop();
  await eventually(() => assert.match(shown, /^No operator is running/m));
  assert.match(await checked('leader'), /^failed: Nobody holds the Lease/);
  assert.match(await checked('webhook-reachable'), /^failed: New pods of agents are refused: .*port 9443/);
  const { code, out } = await rossoctl('status', '--exit-code');
  assert.equal(code, 1);
  assert.match(out, /^No operator is running/m);
});

test('a control plane that cannot reach the operator is reported everywhere, restarts no pod, and recovers', async (t) => {
  const operator = await bed.startWorking('cut-off', { flags: { 'leader-elect': 'true' } });
  const firewall = await startFaultProxy(bed.service.port);
  t.after(() => Promise.all([operator.stop(), firewall.close()]));
  const reachable = () => operator.metric('rossoctl_webhook_reachable{webhook="agentcard.rossoctl.io"}');
  await eventually(async () => assert.equal(await reachable(), 1));
  const running = workload('StatefulSet', 'default', 'running', { replicas: 1 });
  const runtime = await enrol(client, running);
  await eventually(() => client.get(kinds.pod, { namespace: 'default', name: 'running-0' }));
  const generation = async () => (await stored(client, running)).metadata.generation;
  const before = await generation();
  const later = workload('CronJob', 'default', 'later');
  await applyAll(client, [runtimeFor(later)]);

  firewall.set({ mode: 'black-hole' });
  const isRegistration = ({ kind }: { readonly kind: string }) => kind.endsWith('WebhookConfiguration');
  await applyAll(client, platformObjects({}, firewall.port, 1).filter(isRegistration));
  const says = /reach .*port \d+\)? of the operator's pods.*webhookPort: 10250.*hostNetwork: true/;
  await eventually(async () => assert.match(await operator.problem('webhook-reachable'), says));
  assert.equal(await reachable(), 0);
  assert.equal((await operator.readiness())?.ok, true);
  await eventually(() => operator.lines.some(({ level, fault }) => level === 'error' && says.test(String(fault))));
  await eventually(async () => assert.match(await checked('webhook-reachable'), says));
  await eventually(async () => assert.match((await rossoctl('status')).out, says));
  assert.equal((await rossoctl('status', '--exit-code', 'idle')).code, 1);
  await putConfigMap(client, platformConfig('trace:\n  endpoint: changed:4317\n'));
  const { status } = await untilSays(client, runtime, 'Error/PodsRefused');
  assert.match(status?.message ?? '', says);
  assert.equal(await generation(), before);
  await applyAll(client, [later]);
  await eventually(async () =>
    (await eventsOf(client, 'default')).some(({ note }) => note.startsWith('CronJob later') && says.test(note)),
  );

  await applyAll(client, bed.objects.filter(isRegistration));
  await eventually(async () => assert.equal(await reachable(), 1));
  await eventually(async () => assert.notEqual(await generation(), before));
  await eventually(async () => assert.doesNotMatch((await rossoctl('status')).out, /cannot call the operator/));
});

test('explain reads the cluster, and names what is not in it', async () => {
  await putConfigMap(client, platformConfig('identity:\n  realm: ours\n'));
  assert.match((await rossoctl('explain', '-n', 'default')).out, /identity\.realm = "ours" .*rossoctl-platform-config/);
  assert.match((await rossoctl('explain', 'nobody')).err, /the cluster has no AgentRuntime nobody/);
  assert.match((await rossoctl('explain', '-n', 'nowhere')).err, /the cluster has no namespace nowhere/);
});

test('a typo in the configuration is named with its line', async () => {
  await putConfigMap(client, platformConfig('identity:\n  realn: ours\n'));
  assert.match(await checked('configuration'), /^failed: .*line 2: identity\.realn: unknown key; did you mean realm/);
});

test('the probe passes Pod Security restricted, and removes its pod on Ctrl-C', async (t) => {
  await putConfigMap(client, platformConfig('{}\n'));
  const namespace = await createNamespace(client, 'probed', { 'pod-security.kubernetes.io/enforce': 'restricted' });
  await eventually(() => client.get(kinds.serviceAccount, { namespace, name: 'default' }));
  const argv = ['doctor', '--before-install', '--probe', namespace, '--kubeconfig', bed.plane.kubeconfigPath];
  const probing = spawn(process.execPath, ['bin/rossoctl.js', ...argv]);
  t.after(() => probing.kill());
  let told = '';
  probing.stderr.setEncoding('utf8').on('data', (text: string) => (told += text));
  const pods = async () => (await client.list(kinds.pod, { namespace })).items.length;
  await eventually(async () => assert.equal(await pods(), 1));
  await eventually(() => assert.match(told, /^probing the network, .* … \d+ s$/m));
  probing.kill('SIGINT');
  assert.deepEqual(await once(probing, 'exit'), [null, 'SIGINT']);
  assert.equal(await pods(), 0);

  const spec = { podSelector: {}, ingress: [{}] };
  await applyAll(client, [
    { apiVersion: 'networking.k8s.io/v1', kind: 'NetworkPolicy', metadata: { namespace, name: 'open' }, spec },
  ]);
  assert.match((await cli(argv)).out, /^unknown +network-enforced +NetworkPolicy probed\/open would apply/m);
});

describe('faults, one by one', () => faultsOneByOne(bed));
