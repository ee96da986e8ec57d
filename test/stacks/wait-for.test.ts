/** What the Kubernetes provider waits for. No condition may depend on an agent's pods. */

import assert from 'node:assert/strict';
import test from 'node:test';
import type { Manifest } from '../../stacks/tree.ts';
import { ownWaitsIn, waitConditions } from '../../stacks/wait-for.ts';

const exists = 'jsonpath={.metadata.uid}';
const metadata = { namespace: 'team1', name: 'w' };
const template = { metadata: { labels: { app: 'w', tier: 'front' } } };

function workload(kind: string, namespace = 'team1'): Manifest {
  const apiVersion = kind.endsWith('Job') ? 'batch/v1' : 'apps/v1';
  const spec = kind === 'CronJob' ? { jobTemplate: { spec: { template } } } : { template };
  return Object.assign({ apiVersion, kind, metadata: { ...metadata, namespace } }, { spec });
}

function runtimeOf({ apiVersion, kind }: Manifest): Manifest {
  const spec = { type: 'agent', targetRef: { apiVersion, kind, name: 'w' } };
  return Object.assign({ apiVersion: 'agent.rossoctl.dev/v1alpha1', kind: 'AgentRuntime', metadata }, { spec });
}

const conditionIn = (app: readonly Manifest[], object: Manifest) => waitConditions(ownWaitsIn(app))(object);

for (const kind of ['Deployment', 'StatefulSet', 'DaemonSet', 'Job', 'CronJob']) {
  test(`an enrolled ${kind} only has to exist; the provider waits in its own way for one that nobody enrols`, () => {
    const object = workload(kind);
    const runtime = runtimeOf(object);
    assert.equal(conditionIn([object, runtime], object), exists);
    assert.equal(conditionIn([object, runtime], runtime), 'jsonpath={.status.phase}');
    assert.equal(conditionIn([object], object), undefined);
  });
}

test('a workload of the same name in another namespace is not the target', () => {
  const namesake = workload('Deployment', 'team2');
  const runtime = runtimeOf(namesake);
  assert.deepEqual(ownWaitsIn([namesake, runtime]).agents, [{ runtime, workload: undefined }]);
});

const services: readonly (readonly [what: string, spec: object, condition: string | undefined, namespace?: string])[] =
  [
    ['selects an agent', { selector: { app: 'w' } }, exists],
    [
      'is a load balancer for an agent',
      { selector: { app: 'w' }, type: 'LoadBalancer' },
      'jsonpath={.status.loadBalancer.ingress}',
    ],
    ['selects other pods', { selector: { app: 'w', tier: 'back' } }, undefined],
    ['has no selector', {}, undefined],
    ['is in another namespace', { selector: { app: 'w' } }, undefined, 'team2'],
  ];
for (const [what, spec, condition, namespace = 'team1'] of services) {
  test(`a Service that ${what}`, () => {
    const service = Object.assign({ apiVersion: 'v1', kind: 'Service', metadata: { name: 's', namespace } }, { spec });
    const object = workload('Deployment');
    assert.equal(conditionIn([object, runtimeOf(object), service], service), condition);
  });
}

test('Keycloak’s objects only have to exist, because the program waits for it', () => {
  const own = { namespace: 'rossoctl-system', name: 'k', labels: { 'app.kubernetes.io/name': 'rossoctl-keycloak' } };
  const app = ['Service', 'PersistentVolumeClaim', 'Deployment'].map((kind) => ({
    apiVersion: 'v1',
    kind,
    metadata: own,
  }));
  assert.deepEqual(
    app.map((each) => conditionIn(app, each)),
    [exists, exists, exists],
  );
  assert.deepEqual(ownWaitsIn(app).keycloaks, [app[2]]);
});
