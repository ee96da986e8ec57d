/** The scenario table for `agent-label-protection`, on a real API server: every kind, every place, every way of writing. */

import assert from 'node:assert/strict';
import test, { before, describe } from 'node:test';
import { eventually } from '../support/engine-bed.ts';
import { allowed } from './kube.ts';
import { kubectl } from './kubectl.ts';
import { developer, installPolicies, makeNamespace, operator, startCluster, untilAccount } from './policy-bed.ts';
import { kindNamed, labelled, pod, typeLabel, type Value, workloadKinds } from './workloads.ts';
import { mergePatch, refused, urlOf, withLabels, writersTo } from './writers.ts';

const { plane, kube, run } = await startCluster({
  name: 'labels',
  withControllerManager: true,
  moreControllers: ['validatingadmissionpolicy-status'],
});
const writers = writersTo(kube);
before(() => installPolicies(kube));

describe('the scenario table', () => {
  for (const kind of workloadKinds) {
    const namespace = `table-${kind.kind.toLowerCase()}`;
    const places = Object.keys(kind.places);
    before(() => makeNamespace(kube, namespace));

    for (const place of places) {
      test(`${kind.kind}: created with the label on its ${place} is refused`, async () => {
        const object = labelled(kind.make('labelled'), kind.places[place] ?? [], 'agent');
        refused(await kube.request('POST', urlOf(kind, namespace), object, { who: developer }), 'agent');
        const url = `${urlOf(kind, namespace)}/labelled?fieldManager=gitops&force=true`;
        const contentType = 'application/apply-patch+yaml';
        refused(await kube.request('PATCH', url, object, { who: developer, contentType }), 'agent');
      });
    }

    test(`${kind.kind}: an empty value counts as a label`, async () => {
      const object = labelled(kind.make('empty'), kind.places['metadata'] ?? [], '');
      refused(await kube.request('POST', urlOf(kind, namespace), object, { who: developer }), typeLabel);
    });

    test(`${kind.kind}: the operator may create it labelled`, async () => {
      const object = places.reduce((all, place) => labelled(all, kind.places[place] ?? [], 'agent'), kind.make('ours'));
      allowed(await kube.request('POST', urlOf(kind, namespace), object, { who: operator }));
    });

    for (const [how, write] of Object.entries(writers.ways)) {
      const slug = how.replaceAll(/\W/g, '').toLowerCase();
      const everywhere = (value: Value) => Object.fromEntries(places.map((place) => [place, value]));

      test(`${kind.kind}, ${how}: adding the label is refused at each place and at all`, async () => {
        const target = await writers.make(kind, namespace, `add-${slug}`);
        for (const place of places) refused(await write(target, { [place]: 'agent' }, developer), 'agent');
        refused(await write(target, everywhere('agent'), developer), 'agent');
      });

      test(`${kind.kind}, ${how}: re-applying the same value passes, another value is refused`, async () => {
        const target = await writers.make(kind, namespace, `change-${slug}`);
        await writers.enrol(target);
        allowed(await write(target, everywhere('agent'), developer));
        for (const place of places) {
          const answer = await write(target, { ...everywhere('agent'), [place]: 'tool' }, developer);
          refused(answer, 'tool');
          assert.match(answer.message, /from agent to tool/);
        }
        refused(await write(target, everywhere('tool'), developer), 'tool');
      });

      test(`${kind.kind}, ${how}: leaving the label out is allowed`, async () => {
        const target = await writers.make(kind, namespace, `remove-${slug}`);
        await writers.enrol(target);
        allowed(await write(target, everywhere(undefined), developer));
      });
    }

    test(`${kind.kind}: any other change of an enrolled workload passes`, async () => {
      const target = await writers.make(kind, namespace, 'other');
      await writers.enrol(target);
      allowed(await writers.patch(target, { metadata: { annotations: { 'example.test/note': 'x' } } }, developer));
    });

    test(`${kind.kind}: the label cannot come in by a write to status`, async () => {
      const target = await writers.make(kind, namespace, 'status');
      const url = `${urlOf(kind, namespace)}/status/status`;
      await kube.patch(url, { metadata: { labels: { [typeLabel]: 'agent' } } }, developer);
      const { body } = await kube.request('GET', `${urlOf(kind, namespace)}/${target.name}`);
      assert.equal((body['metadata'] as { labels?: Record<string, string> }).labels?.[typeLabel], undefined);
    });
  }
});

describe('what a refusal says', () => {
  const kind = kindNamed('Deployment');
  const collection = urlOf(kind, 'words');
  const create = async (value: string) => {
    const object = labelled(kind.make('odd'), kind.places['metadata'] ?? [], value);
    return (await kube.request('POST', collection, object, { who: developer })).message;
  };
  before(() => makeNamespace(kube, 'words'));

  test('a type is repeated as the one to ask for', async () => {
    assert.match(
      await create('tool'),
      /create an AgentRuntime with spec\.type tool whose targetRef names this Deployment$/,
    );
  });

  for (const value of ['Agent', 'yes', '']) {
    test(`${JSON.stringify(value)} is not: agent and tool are the only types`, async () => {
      const message = await create(value);
      assert.match(
        message,
        /with spec\.type agent or tool \(there is no other type\) whose targetRef names this Deployment$/,
      );
    });
  }

  test('so is a change to one', async () => {
    const target = await writers.make(kind, 'words', 'changed');
    await writers.enrol(target);
    const { message } = await writers.patch(target, mergePatch(kind, { metadata: 'Agent' }), developer);
    assert.match(
      message,
      /from agent to Agent by hand: set spec\.type to agent or tool \(there is no other type\) in the .* names this Deployment$/,
    );
  });

  const supported = 'Deployment, StatefulSet, DaemonSet, Job or CronJob';
  for (const unsupported of workloadKinds.filter(({ kind }) => !supported.includes(kind))) {
    test(`${unsupported.kind} cannot be enrolled: what owns it can`, async () => {
      const object = labelled(unsupported.make('alone'), unsupported.places['metadata'] ?? [], 'agent');
      const { message } = await kube.request('POST', urlOf(unsupported, 'words'), object, { who: developer });
      const remedy = `whose targetRef names the workload that owns this ${unsupported.kind}; only a ${supported} can be enrolled`;
      assert.ok(message.includes(remedy), message);
      const target = await writers.make(unsupported, 'words', 'enrolled');
      await writers.enrol(target);
      const changed = await writers.patch(target, mergePatch(unsupported, { metadata: 'tool' }), developer);
      assert.ok(changed.message.includes('set spec.type to tool in the AgentRuntime'), changed.message);
      assert.ok(changed.message.includes(remedy), changed.message);
    });
  }

  for (const [copied, from] of [
    ['ReplicaSet', 'Deployment'],
    ['Job', 'CronJob'],
  ]) {
    test(`a ${copied} that a ${from} owns is enrolled by the ${from}`, async () => {
      const owned = workloadKinds.find(({ kind: each }) => each === copied) ?? assert.fail(copied);
      const owner = { apiVersion: 'any/v1', kind: from, name: 'weather', uid: 'u', controller: true };
      const object = labelled(owned.make('owned'), owned.places['metadata'] ?? [], 'tool');
      const metadata = { ...(object['metadata'] as object), ownerReferences: [owner] };
      const answer = await kube.request('POST', urlOf(owned, 'words'), { ...object, metadata }, { who: developer });
      refused(answer, 'tool');
      assert.match(
        answer.message,
        new RegExp(`names ${from} weather, which owns this ${copied}; where there is one already`),
      );
    });
  }
});

describe('absent labels never fail', () => {
  before(() => makeNamespace(kube, 'bare'));
  for (const kind of workloadKinds) {
    for (const [how, labels] of [
      ['no labels', undefined],
      ['empty labels', {}],
    ] as const) {
      test(`${kind.kind} with ${how}: create, update and enrol`, async () => {
        const name = `bare-${labels === undefined ? 'none' : 'empty'}`;
        const object = kind.make(name);
        const bare = { ...object, metadata: { name, ...(labels === undefined ? {} : { labels }) } };
        const target = { kind, namespace: 'bare', name };
        allowed(await kube.request('POST', urlOf(kind, 'bare'), bare, { who: developer }));
        allowed(await writers.patch(target, { metadata: { annotations: { a: 'b' } } }, developer));
        allowed(await writers.replace(target, developer, (live) => live));
        refused(await writers.patch(target, mergePatch(kind, { metadata: 'agent' }), developer), 'agent');
        await writers.enrol(target);
        allowed(await writers.patch(target, { metadata: { annotations: { a: 'c' } } }, developer));
      });
    }
  }
});

describe("Kubernetes' own controllers", () => {
  before(() => makeNamespace(kube, 'controllers'));
  const until = (url: string, count: number, selector = `${typeLabel}=agent`) =>
    eventually(async () => assert.ok((await kube.count(`${url}?labelSelector=${selector}`)) >= count, url));

  test('the Deployment controller makes ReplicaSets and pods of an enrolled Deployment, and rolls them', async () => {
    const target = await writers.make(kindNamed('Deployment'), 'controllers', 'weather');
    await writers.enrol(target);
    allowed(await writers.patch(target, { spec: { replicas: 2 } }, developer));
    await until('/apis/apps/v1/namespaces/controllers/replicasets', 1);
    await until('/api/v1/namespaces/controllers/pods', 2);
    const restart = { template: { metadata: { annotations: { 'kubectl.kubernetes.io/restartedAt': 'now' } } } };
    allowed(await writers.patch(target, { spec: restart }, developer));
    await until('/apis/apps/v1/namespaces/controllers/replicasets', 2);
  });

  for (const account of ['system:serviceaccount:kube-system:cronjob-controller', 'system:kube-controller-manager']) {
    test(`a Job copied from an enrolled CronJob by ${account} is allowed`, async () => {
      const kind = kindNamed('Job');
      const name = account.endsWith('manager') ? 'run-2' : 'run-1';
      const job = withLabels(kind, kind.make(name), { metadata: 'agent', 'pod template': 'agent' });
      allowed(await kube.request('POST', urlOf(kind, 'controllers'), job, { who: { user: account } }));
    });
  }

  test('those accounts are exempt for what they copy and for nothing else', async () => {
    const deployment = kindNamed('Deployment');
    const object = labelled(deployment.make('sneaky'), deployment.places['metadata'] ?? [], 'agent');
    for (const controller of ['cronjob-controller', 'deployment-controller', 'replicaset-controller']) {
      const who = { user: `system:serviceaccount:kube-system:${controller}` };
      refused(await kube.request('POST', urlOf(deployment, 'controllers'), object, { who }), 'agent');
    }
  });

  test('the CronJob controller runs an enrolled CronJob', async () => {
    await makeNamespace(kube, 'nightly');
    const kind = kindNamed('CronJob');
    const target = await writers.make(kind, 'nightly', 'nightly');
    await writers.enrol(target);
    // A missed run starts at once.
    const status = { lastScheduleTime: '2020-01-01T00:00:00Z' };
    allowed(await kube.patch(`${urlOf(kind, 'nightly')}/nightly/status`, { status }));
    await until('/apis/batch/v1/namespaces/nightly/jobs', 1);
  });

  test('a person may run an enrolled CronJob: the template is copied whole', async () => {
    const target = await writers.make(kindNamed('CronJob'), 'controllers', 'copied');
    const create = (name: string) =>
      kubectl(plane, ['-n', 'controllers', 'create', 'job', name, '--from=cronjob/copied']);
    await writers.enrol(target);
    const half = await create('half');
    assert.equal(half.code, 1);
    assert.match(
      half.stderr,
      /rossoctl\.io\/type=agent on the metadata may not be set by hand: create an AgentRuntime/,
    );
    const template = { metadata: { annotations: { 'rossoctl.io/config-hash': 'a'.repeat(64) } } };
    await writers.patch(target, { spec: { jobTemplate: { spec: { template } } } }, operator);
    const whole = await create('whole');
    assert.equal(whole.code, 0, whole.stderr);
  });

  test('rolling back to a revision before enrolment passes; the operator labels it again', async () => {
    const target = await writers.make(kindNamed('Deployment'), 'controllers', 'undone');
    await until('/apis/apps/v1/namespaces/controllers/replicasets', 1, 'app=undone');
    await writers.enrol(target);
    await until('/apis/apps/v1/namespaces/controllers/replicasets', 2, 'app=undone');
    await run('-n', 'controllers', 'rollout', 'undo', 'deployment/undone');
  });

  test('a pod with the label by hand is not the policy’s business: the webhook gives it nothing', async () => {
    await untilAccount(kube, 'controllers');
    const bare = pod('bare', { [typeLabel]: 'agent' });
    allowed(await kube.request('POST', '/api/v1/namespaces/controllers/pods', bare, { who: developer }));
  });

  for (const policy of ['agent-label-protection', 'signature-label-protection']) {
    test(`${policy} type-checks on every kind it matches`, async () => {
      const url = `/apis/admissionregistration.k8s.io/v1/validatingadmissionpolicies/${policy}`;
      await eventually(async () => {
        const { body } = await kube.request('GET', url);
        const status = body['status'] as { typeChecking?: { expressionWarnings?: readonly unknown[] } } | undefined;
        assert.deepEqual(status?.typeChecking, {});
      });
    });
  }
});
