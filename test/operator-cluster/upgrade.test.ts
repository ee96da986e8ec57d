/** An upgrade, done in order and out of order: what is reported, what goes on, and that no admission fails and no workload restarts. */

import assert from 'node:assert/strict';
import { before, describe, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import type { AgentRuntime } from '../../runtime/api/agent-runtime.ts';
import { crdNames } from '../../runtime/api/crds.ts';
import { kinds } from '../../runtime/api/kinds.ts';
import { release } from '../../runtime/api/release.ts';
import type { KubeObject } from '../../runtime/engine/types.ts';
import { isWrite } from '../support/audit-log.ts';
import { eventually } from '../support/engine-bed.ts';
import { untilSays } from '../support/enrolments.ts';
import { untilIdle, untilLeading, untilReady, useOperatorBed } from '../support/operator-bed.ts';
import { applyAll, kindOf } from '../support/operator-platform.ts';
import type { OperatorProcess } from '../support/operator-process.ts';
import { createNamespace, runtimeFor, type Written, workload } from '../support/workload-objects.ts';
import { revoke } from './objects.ts';

const bed = await useOperatorBed('upgrade', { without: ['CustomResourceDefinition'] });
const { client } = bed;

const [runtimes = '', cards = ''] = crdNames;
const fits = {
  message: 'the installation matches this operator again',
  misfit: 'the installation does not match this operator',
} as const;

interface Properties {
  readonly properties: Record<string, Properties & { enum?: string[] }>;
}

/** The definition as an older release would have had it: without two fields and without one value. */
function older(definition: KubeObject): Written {
  const copy = structuredClone(definition) as unknown as {
    spec: { versions: [{ schema: { openAPIV3Schema: Properties } }] };
  };
  const { spec, status } = copy.spec.versions[0].schema.openAPIV3Schema.properties;
  delete spec?.properties['trace'];
  delete status?.properties['configuredPods'];
  if (spec?.properties['mtlsMode'] !== undefined) spec.properties['mtlsMode'].enum = ['disabled', 'permissive'];
  return copy as unknown as Written;
}

describe('an upgrade', () => {
  let operator: OperatorProcess;
  const namespace = 'upgraded';
  const weather = workload('Deployment', namespace, 'weather');
  const runtime = runtimeFor(weather);
  before(async () => {
    await createNamespace(client, namespace);
  });

  const fault = (kind: string, name: string) =>
    operator.metric(`rossoctl_installation_fault{kind="${kind}",name="${name}"}`);
  const degraded = () => operator.problem('installation');
  const flags = { 'leader-elect': 'false' };

  test('an operator that is there before its definitions works as soon as they are, without a restart', async () => {
    const first = await bed.start('before-definitions', { flags });
    await eventually(async () => {
      assert.equal((await first.readiness())?.ok, false);
      assert.match(await first.problem('webhook-cache'), /watch agentruntimes: .*404/);
      assert.match(await first.problem('installation'), /Definition agentruntimes\.\S+ does not exist: apply/);
    });
    const definitions = bed.objects.filter(({ kind }) => kind === 'CustomResourceDefinition');
    await applyAll(
      client,
      definitions.map((one) => (one.metadata.name === runtimes ? older(one) : (one as Written))),
    );
    await untilLeading(first);
    await untilReady(first);
    await first.stop();
  });

  test('definitions of an older release: reported in log, metric and readiness output, and enrolment goes on', async () => {
    operator = await bed.startWorking('early');
    await eventually(async () => assert.equal(await fault('CustomResourceDefinition', runtimes), 1));
    assert.equal(await fault('CustomResourceDefinition', cards), undefined, 'as it is in the cluster, it is ours');
    const reported = await degraded();
    assert.match(reported, /CustomResourceDefinition agentruntimes\.agent\.rossoctl\.dev is older than this operator/);
    assert.match(
      reported,
      /v1alpha1 spec\.mtlsMode: no value "strict"; v1alpha1 spec\.trace: no such field; v1alpha1 status\.configuredPods: no such field/,
    );
    assert.match(reported, new RegExp(`apply the CustomResourceDefinitions of release ${release}`));
    const lines = operator.lines.filter(({ msg }) => msg === fits.misfit);
    assert.deepEqual(
      lines.map(({ level }) => level),
      ['error'],
      'once',
    );

    await client.create(kindOf(weather), weather);
    await client.create(kinds.agentRuntime, withTrace(runtime));
    await untilSays(client, runtime, 'Active/Configured');
    const { spec } = await client.get(kinds.agentRuntime, { namespace, name: 'weather' });
    assert.equal(spec.trace, undefined, 'dropped by the API server');
    // Each pass of the enrolment writes the status once more; what counts is that this ends with the enrolment.
    await untilIdle(operator);
    const writes = () => bed.requestsOf(operator).filter(isWrite).length;
    await eventually(async () => {
      const count = writes();
      await sleep(2_000);
      assert.equal(writes(), count, 'a status that cannot be stored whole is written again and again');
    });
  });

  test('the definitions are brought up to date: noticed without a restart, resources kept, new fields kept', async () => {
    const before = await client.get(kinds.agentRuntime, { namespace, name: 'weather' });
    await bed.installRest();
    await eventually(async () => assert.equal(await fault('CustomResourceDefinition', runtimes), undefined));
    assert.equal(await degraded(), '');
    await eventually(() =>
      operator.lines.some(({ msg, object }) => msg === fits.message && String(object).endsWith(runtimes)),
    );
    const kept = await client.get(kinds.agentRuntime, { namespace, name: 'weather' });
    assert.equal(kept.metadata.uid, before.metadata.uid);
    await applyAll(client, [withTrace(runtime) as unknown as Written]);
    const { spec } = await client.get(kinds.agentRuntime, { namespace, name: 'weather' });
    assert.equal(spec.trace?.endpoint, 'collector:4317');
  });

  test('a webhook that an older install left under another name: reported while it is there, and it alone', async () => {
    const kind = 'MutatingWebhookConfiguration';
    const left = { kind: kinds.mutatingWebhookConfiguration, name: 'former-injector' };
    const ours = bed.objects.find((object) => object.kind === kind);
    assert.ok(ours !== undefined);
    const { metadata: _, ...content } = ours;
    await applyAll(client, [{ ...content, metadata: { name: left.name } } as unknown as Written]);
    await eventually(async () => assert.equal(await fault(kind, left.name), 1));
    assert.match(
      await degraded(),
      /^MutatingWebhookConfiguration former-injector is left over from another install: its webhook inject\.rossoctl\.io calls Service rossoctl-system\/rossoctl-webhook and refuses/,
    );
    const { ok } = (await operator.readiness()) ?? {};
    assert.equal(ok, true);
    assert.equal(await fault(kind, ours.metadata.name ?? ''), undefined);

    const late = await bed.startReady('late', { flags });
    const lines = () => late.lines.filter(({ msg, fault }) => msg === fits.misfit && String(fault).includes(left.name));
    await eventually(() => lines().length === 1);
    await client.remove(left);
    await eventually(async () => assert.equal(await fault(kind, left.name), undefined));
    assert.equal(await degraded(), '');
    await late.stop();
  });

  test('with the roles of an older release it works, and says that it cannot tell', async () => {
    const grantAgain = await revoke(bed, kinds.customResourceDefinition, runtimes);
    const held = await bed.startReady('held-back', { flags, env: { ROSSOCTL_MANIFESTS_RELEASE: '0.0.1' } });
    const unreadable = /cannot be checked.*definition-of-agentruntimes.*403.*apply the roles of this release/;
    await eventually(async () => assert.match(await held.problem('installation'), unreadable));
    const skew = held.lines.find(({ msg }) => msg === 'manifests and operator are of different releases');
    assert.match(String(skew?.['skew']), /its manifests are from the older release 0\.0\.1: apply the manifests of/);
    const info = `rossoctl_build_info{version="${release}",manifests="0.0.1",manifests_age="older"}`;
    assert.equal(await held.metric(info), 1);
    await grantAgain();
    await eventually(async () => assert.deepEqual((await held.readiness())?.degraded, []));
    await held.stop();
  });
});

function withTrace(runtime: KubeObject): AgentRuntime {
  const { spec, ...rest } = runtime as AgentRuntime;
  const trace = { endpoint: 'collector:4317', protocol: 'grpc', sampling: { type: 'always', rate: 1 } } as const;
  return { ...rest, spec: { ...spec, trace } };
}
