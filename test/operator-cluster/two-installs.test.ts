/** Two installs in one cluster: each looks after its own namespaces and nothing else, and one goes without the other noticing. */

import assert from 'node:assert/strict';
import { before, test } from 'node:test';
import { kinds } from '../../runtime/api/kinds.ts';
import { annotations, labels, operatorPodLabels } from '../../runtime/api/names.ts';
import { networkPoliciesIn, resourcesIn } from '../../runtime/operator/install/installed-objects.ts';
import { cli } from '../runtime/cli/run-cli.ts';
import { type AuditLog, isWrite, textOf } from '../support/audit-log.ts';
import { eventually } from '../support/engine-bed.ts';
import { carriedBy, nothingCarried } from '../support/enrolments.ts';
import { useOperatorBed } from '../support/operator-bed.ts';
import { type PlatformProps } from '../support/operator-platform.ts';
import type { OperatorProcess } from '../support/operator-process.ts';
import { runtimeFor, type Written, workload, workloadKinds } from '../support/workload-objects.ts';
import { cardLife, verifying, verifyingFlags } from './card-life.ts';
import { enrol, speakingA2a, withLabels } from './objects.ts';

const tenants = { blue: 'team1', green: 'team2' } as const;
/** Where the life of a signed card is played, which wants a namespace for itself. */
const stages = { blue: 'stage1', green: 'stage2' } as const;
type Instance = keyof typeof tenants;
const both = ['blue', 'green'] as const;

const install = (instance: Instance): PlatformProps => ({
  ...verifying,
  instance,
  namespace: `${instance}-system`,
  mode: 'namespaced',
  namespaces: [{ name: tenants[instance] }, { name: stages[instance] }],
});
const flagsOf = (instance: Instance) => ({
  ...verifyingFlags,
  instance,
  namespace: `${instance}-system`,
  namespaces: `${tenants[instance]},${stages[instance]}`,
});

const greenAccount = { namespace: 'green-system', serviceAccountName: 'rossoctl-operator-green' };
const bed = await useOperatorBed('two-installs', { platform: { ...install('blue'), operators: [greenAccount] } });
const { client } = bed;
let green: Awaited<ReturnType<typeof bed.install>>;
let operators: Readonly<Record<Instance, OperatorProcess>>;
before(async () => {
  const blue = await bed.startWorking('blue', { flags: flagsOf('blue') });
  green = await bed.install({ platform: { ...install('green'), crds: 'shared' } });
  // A short first run shows that an instance may take its Lease.
  await (await green.startWorking('elected', { flags: { ...flagsOf('green'), 'leader-elect': 'true' } })).stop();
  operators = { blue, green: await green.startWorking('green', { flags: flagsOf('green') }) };
});

const uninstall = (...argv: readonly string[]) => cli(['uninstall', '--kubeconfig', bed.plane.kubeconfigPath, ...argv]);

/** An enrolled agent with a pod and a card. */
async function enrolIn(namespace: string, name = 'agent'): Promise<Written> {
  const made = workload('Deployment', namespace, name, { replicas: 1, pod: { serviceAccountName: 'agents' } });
  const object = speakingA2a(made);
  await enrol(client, object);
  await eventually(async () => {
    const { items } = await client.list(kinds.pod, { namespace });
    const pods = items.filter(({ metadata }) => metadata.name?.startsWith(`${name}-`));
    assert.ok(pods.some(({ metadata }) => metadata.annotations?.[annotations.injected] !== undefined));
    assert.ok((await networkPoliciesIn(client, [namespace])).some(({ name: policy }) => policy.startsWith(name)));
  });
  return object;
}

async function assertFits(instance: Instance): Promise<void> {
  await eventually(async () => {
    const readiness = await operators[instance].readiness();
    assert.equal(readiness?.ok, true, instance);
    assert.deepEqual(readiness.degraded, [], instance);
  });
}

/** What an operator wrote that is neither in its own namespaces nor its own registration. */
function strayWrites(instance: Instance, audit: AuditLog): readonly string[] {
  const places = [`${instance}-system`, tenants[instance], stages[instance]];
  const stray = audit.requests().filter((request) => {
    const { namespace, name } = request.objectRef ?? {};
    const isOwn = namespace === undefined ? name?.endsWith(`-${instance}`) : places.includes(namespace);
    return isWrite(request) && isOwn !== true;
  });
  return stray.map(textOf);
}

const live = (instance: Instance) => client.get(kinds.deployment, { namespace: tenants[instance], name: 'agent' });

test('the verdicts of both are accepted, and nobody else’s', async () => {
  for (const instance of both) {
    await cardLife(client, stages[instance]);
    await client.remove({ kind: kinds.configMap, namespace: 'default', name: 'agents-bundle' });
    const claims = withLabels(workload('Deployment', tenants[instance], 'claims'), {
      [labels.signatureVerified]: 'true',
    });
    await assert.rejects(client.create(workloadKinds.Deployment, claims), /signature-label-protection/);
  }
});

test('each enrols, injects and validates in its own namespaces, and finds nothing wrong with the other', async () => {
  for (const instance of both) {
    const agent = await enrolIn(tenants[instance]);
    const second = { ...runtimeFor(agent), metadata: { namespace: tenants[instance], name: 'second' } };
    await assert.rejects(client.create(kinds.agentRuntime, second), /admission webhook "agentruntime\.rossoctl\.io"/);
    const byHand = workload('Deployment', tenants[instance], 'by-hand', { labels: { [labels.type]: 'agent' } });
    await assert.rejects(
      client.create(workloadKinds.Deployment, byHand),
      new RegExp(`agent-label-protection-${instance}`),
    );
  }
  for (const instance of both) await assertFits(instance);
});

test('neither is refused anything, or writes anything that is the other’s', () => {
  for (const [instance, audit] of [
    ['blue', bed.audit],
    ['green', green.audit],
  ] as const) {
    assert.deepEqual(strayWrites(instance, audit), []);
    const refused = audit.requests().filter(({ responseStatus }) => [401, 403].includes(responseStatus?.code ?? 0));
    assert.deepEqual(refused.map(textOf), []);
  }
});

test('an uninstall says which install it would take, and asks where it cannot tell', async () => {
  // Whoever may make Deployments in a tenant's namespace can have one look like an operator.
  const lookalike = workload('Deployment', tenants.green, 'rossoctl-operator', { replicas: 0 });
  await client.create(workloadKinds.Deployment, withLabels(lookalike, operatorPodLabels));
  const ambiguous = await uninstall();
  assert.equal(ambiguous.code, 2);
  assert.match(
    ambiguous.err,
    /no install was found in namespace rossoctl-system; there is one in blue-system \(instance blue\), and one in green-system \(instance green\)\. Choose one/,
  );
  const wrong = await uninstall('--instance', 'green', '--namespace', 'blue-system');
  assert.match(wrong.err, /--instance green: .*blue-system \(instance blue\)/);
  const preview = await uninstall('--instance', 'blue');
  assert.equal(preview.code, 0, preview.err);
  const lines = preview.out.trim().split('\n').sort();
  const offStage = lines.filter((line) => !line.includes(` ${stages.blue}/`));
  assert.deepEqual(offStage, [
    'AgentCard team1/agent-deployment-card',
    'AgentRuntime team1/agent',
    'MutatingWebhookConfiguration rossoctl-injector-blue',
    'NetworkPolicy team1/agent-signature-policy',
    'ValidatingAdmissionPolicy agent-card-status-protection-blue',
    'ValidatingAdmissionPolicy agent-label-protection-blue',
    'ValidatingAdmissionPolicy agent-pod-dry-run-only-blue',
    'ValidatingAdmissionPolicyBinding agent-card-status-protection-blue',
    'ValidatingAdmissionPolicyBinding agent-label-protection-blue',
    'ValidatingAdmissionPolicyBinding agent-pod-dry-run-only-blue',
    'ValidatingWebhookConfiguration rossoctl-validator-blue',
  ]);
  assert.match(preview.err, /there is one in green-system \(instance green\): keep what they share/);
});

test('one is taken out, and the other goes on as if nothing had been', async () => {
  const carried = carriedBy(await live('green'));
  await operators.blue.stop();
  const done = await uninstall('--namespace', 'blue-system', '--yes');
  assert.equal(done.code, 0, done.err);
  assert.deepEqual(await resourcesIn(client, ['team1']), []);
  assert.deepEqual(await networkPoliciesIn(client, ['team1']), []);
  assert.deepEqual(carriedBy(await live('blue')), nothingCarried);
  assert.deepEqual(carriedBy(await live('green')), carried);
  assert.equal((await resourcesIn(client, ['team2'])).length, 2);
  await enrolIn('team2', 'later');
  await assertFits('green');
  assert.deepEqual(strayWrites('green', green.audit), []);
});

test('the last one takes what both shared', async () => {
  await operators.green.stop();
  const done = await uninstall('--namespace', 'green-system', '--yes');
  assert.equal(done.code, 0, done.err);
  assert.match(done.err, /ValidatingAdmissionPolicy signature-label-protection deleted/);
  assert.deepEqual(await resourcesIn(client), []);
  assert.deepEqual(carriedBy(await live('green')), nothingCarried);
});
