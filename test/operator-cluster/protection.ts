/** Workloads that ask for protection, `rossoctl enrol` and the sidecar's resources, against a running operator. */

import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { parse } from 'yaml';
import { conditionOf } from '../../runtime/api/conditions.ts';
import { kinds } from '../../runtime/api/kinds.ts';
import { annotations, protectionGate } from '../../runtime/api/names.ts';
import { cli } from '../runtime/cli/run-cli.ts';
import { eventually } from '../support/engine-bed.ts';
import { carriedBy } from '../support/enrolments.ts';
import { dryRunPod, type OperatorBed } from '../support/operator-bed.ts';
import { applyAll, kindOf, tokenOf } from '../support/operator-platform.ts';
import {
  createNamespace,
  platformConfig,
  putConfigMap,
  runtimeFor,
  type Written,
  workload,
} from '../support/workload-objects.ts';
import { enrol, stored } from './objects.ts';

/** For the tests of one `describe`, in which an operator with the default settings runs. */
export function protectionTests(bed: OperatorBed): void {
  const { client } = bed;
  const namespace = 'guarded';
  before(() => createNamespace(client, namespace));
  after(() => putConfigMap(client, platformConfig('')));

  const run = (...argv: readonly string[]) => cli([...argv, '-n', namespace, '--kubeconfig', bed.plane.kubeconfigPath]);
  const created = (object: Written) => client.create(kindOf(object), object).then(() => object);
  const runtimeNames = async () =>
    (await client.list(kinds.agentRuntime, { namespace })).items.map(({ metadata }) => metadata.name);
  const service = (name: string, targetPort: number) => ({
    apiVersion: 'v1',
    kind: 'Service',
    metadata: { namespace, name },
    spec: { selector: { app: name }, ports: [{ port: 8080, targetPort }] },
  });
  async function dryRunWarnings(object: Written): Promise<string> {
    const warnings: string[] = [];
    await client.create(kindOf(object), object, { dryRun: true, onWarning: (text) => warnings.push(text) });
    return warnings.join('\n');
  }
  const untilCondition = (name: string, type: string, wanted: RegExp) =>
    eventually(async () => {
      const found = conditionOf((await client.get(kinds.agentRuntime, { namespace, name })).status, type);
      assert.match(`${found?.status} ${found?.reason}: ${found?.message}`, wanted);
    });

  test('a tool with callers and no proxy is warned about and fails status and doctor, until it opts out', async () => {
    const tool = workload('Deployment', namespace, 'ledger');
    const runtime = runtimeFor(tool, { type: 'tool', identity: { callers: ['front/billing'] } });
    assert.equal(await dryRunWarnings(runtimeFor(tool, { type: 'tool' })), '');
    assert.match(
      await dryRunWarnings(runtime),
      /^Deployment ledger answers callers without a token.*inject: disabled\.$/s,
    );
    await created(runtime);
    await eventually(async () => assert.match(await dryRunWarnings(tool), /answers callers without a token/));
    await created(tool);
    await untilCondition('ledger', 'Healthy', /^False ProxyMissing/);
    assert.equal((await run('status', 'ledger', '--wait', '1s')).code, 1);
    assert.match((await run('doctor')).out, /^failed +protected +AgentRuntime guarded\/ledger: ProxyMissing/m);
    const optOut = { spec: { template: { metadata: { labels: { 'rossoctl.io/inject': 'disabled' } } } } };
    await client.mergePatch({ kind: kinds.deployment, namespace, name: 'ledger' }, optOut);
    assert.equal((await run('status', 'ledger', '--wait', '60s')).code, 0);
  });

  test('a Service past the proxy is warned about, whichever of the three objects comes last', async () => {
    const past = /^Callers need no token: Service \w+ leads to port 8080/;
    for (const last of [0, 1, 2]) {
      const agent = workload('Deployment', namespace, `last${last}`);
      const objects: Written[] = [
        runtimeFor(agent, { authBridgeMode: 'proxy-sidecar' }),
        agent,
        service(`last${last}`, 8080),
      ];
      const [final = agent] = objects.splice(last, 1);
      await applyAll(client, objects);
      await eventually(async () => assert.match(await dryRunWarnings(final), past));
    }
    assert.equal(await dryRunWarnings(service('last2', 15_124)), '');
    await created(service('last2', 8080));
    await untilCondition('last2', 'Healthy', /^False ProxyBypassed/);
    assert.equal((await run('status', 'last2', '--exit-code')).code, 1);
  });

  test('enrol prints and applies the AgentRuntime of every kind, and can be repeated', async () => {
    for (const kind of ['Deployment', 'StatefulSet', 'DaemonSet', 'Job', 'CronJob'] as const) {
      const name = `own-${kind.toLowerCase()}`;
      const object = await created(workload(kind, namespace, name));
      const printed = await run('enrol', name, '--audience', 'mine');
      assert.deepEqual(
        parse(printed.out),
        runtimeFor(object, { identity: { allowedAudiences: ['mine'] } }),
        printed.err,
      );
      assert.match(
        printed.err,
        /^warning: Its pods use the ServiceAccount default.*callers get 401 .* audience mine/ms,
      );
      assert.ok(!(await runtimeNames()).includes(name));
      const applied = await run('enrol', `${kind}/${name}`, '--audience', 'mine', '--apply', '--wait', '60s');
      assert.equal(applied.code, 0, applied.err + applied.out);
      assert.equal(carriedBy(await stored(client, object)).templateLabel, 'agent');
    }
    const again = await run('enrol', 'own-job', '--apply');
    assert.deepEqual([again.code, /nothing is changed/.test(again.err)], [0, true]);
    const other = await run('enrol', 'own-job', '--type', 'tool', '--apply');
    assert.deepEqual([other.code, /differs from --type/.test(other.err)], [1, true]);
  });

  test('enrol changes nothing if the workload would stay open or stop serving', async () => {
    await applyAll(client, [workload('Deployment', namespace, 'risky'), service('risky', 8080)]);
    await created(workload('Deployment', namespace, 'on-host', { pod: { hostNetwork: true } }));
    const job = workload('Job', namespace, 'started');
    await created({ ...job, spec: { ...(job['spec'] as object), suspend: false } });
    const before = await runtimeNames();
    for (const [argv, says] of [
      [['risky'], /Every call would be refused.*--audience/],
      [['risky', '--type', 'tool'], /would get no proxy.*injectTools/],
      [
        ['risky', '--audience', 'a', '--mode', 'proxy-sidecar'],
        /Service risky leads to port 8080.*only after they are replaced/,
      ],
      [['on-host', '--audience', 'a'], /will be refused: the pod uses the host's network/],
      [['started', '--force'], /Job started has started/],
    ] as const) {
      const { code, out, err } = await run('enrol', ...argv, '--apply');
      assert.deepEqual([code, out], [1, ''], err);
      assert.equal(err.split('\n').filter((line) => line.startsWith('problem: ') && says.test(line)).length, 1, err);
    }
    assert.deepEqual(await runtimeNames(), before);
    assert.equal((await run('enrol', 'risky', '--type', 'tool', '--force')).code, 0);
    assert.match((await run('enrol', 'riksy')).err, /has no workload riksy; did you mean risky\?/);
  });

  test("a developer who may not read the platform's settings learns that a tool would stay open", async () => {
    const account = { namespace, name: 'developer' };
    await applyAll(client, [
      { apiVersion: 'v1', kind: 'ServiceAccount', metadata: { namespace, name: 'developer' } },
      {
        apiVersion: 'rbac.authorization.k8s.io/v1',
        kind: 'RoleBinding',
        metadata: { namespace, name: 'developer' },
        roleRef: { apiGroup: 'rbac.authorization.k8s.io', kind: 'ClusterRole', name: 'cluster-admin' },
        subjects: [{ kind: 'ServiceAccount', namespace, name: 'developer' }],
      },
    ]);
    const kubeconfig = bed.kubeconfigOf(await tokenOf(bed.transport, account));
    await eventually(async () => {
      const { code, err } = await cli(['enrol', `${namespace}/risky`, '--type', 'tool', '--kubeconfig', kubeconfig]);
      assert.match(err, /^problem: This platform gives tools no proxy/m);
      assert.equal(code, 1);
    });
  });

  test('status names a gated workload that has no AgentRuntime', async () => {
    const gated = workload('Deployment', namespace, 'gated', {
      replicas: 1,
      pod: { schedulingGates: [{ name: protectionGate }] },
    });
    await created(gated);
    await eventually(async () => {
      const { code, out } = await run('status', 'gated', '--exit-code');
      assert.match(out, /^Deployment guarded\/gated has no AgentRuntime, so its pods wait at the scheduling gate/m);
      assert.equal(code, 1);
    });
  });

  test("a sidecar's resources restart their own workload alone, and follow a lowered bound", async () => {
    const [sized, plain] = [workload('Deployment', namespace, 'sized'), workload('Deployment', namespace, 'plain')];
    await Promise.all([enrol(client, sized), enrol(client, plain)]);
    const hashOf = async (object: Written) => carriedBy(await stored(client, object)).hash;
    const first = await hashOf(plain);
    const edit = (spec: object) => client.mergePatch({ kind: kinds.agentRuntime, namespace, name: 'sized' }, { spec });
    const untilLimit = (memory: string) =>
      eventually(async () => {
        const { metadata, spec } = await dryRunPod(client, namespace, 'sized');
        assert.equal(
          spec.initContainers?.find(({ name }) => name === 'envoy-proxy')?.resources?.limits?.['memory'],
          memory,
        );
        assert.equal(await hashOf(sized), metadata.annotations?.[annotations.configHash]);
      });
    await assert.rejects(
      edit({ sidecarResources: { limits: { memory: '3Gi' } } }),
      /3Gi is more than the platform allows/,
    );
    await edit({ sidecarResources: { limits: { memory: '1Gi' } } });
    await untilLimit('1Gi');
    assert.notEqual(await hashOf(sized), first);
    await putConfigMap(client, platformConfig('sidecarResources: { max: { memory: 768Mi } }'));
    await untilLimit('768Mi');
    await untilCondition(
      'sized',
      'ConfigResolved',
      /^True ConfigWarning: spec\.sidecarResources\.limits\.memory: 1Gi is more/,
    );
    await edit({ skills: ['still editable'] });
    await edit({ sidecarResources: null });
    await untilLimit('512Mi');
    assert.deepEqual([await hashOf(sized), await hashOf(plain)], [first, first]);
  });
}
