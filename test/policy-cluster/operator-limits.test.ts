/** `operator-limits` on a real API server, for an account that RBAC lets write every Secret and Namespace. */

import assert from 'node:assert/strict';
import test, { before } from 'node:test';
import { Testing } from 'cdk8s';
import { operatorLimits } from '../../constructs/admission-policies/operator-limits.ts';
import { credentialsSecretName, install } from '../../runtime/api/names.ts';
import { eventually } from '../support/engine-bed.ts';
import { type Answer, allowed, forbidden } from './kube.ts';
import { developer, makeNamespace, operator, startCluster } from './policy-bed.ts';

const { kube } = await startCluster({ name: 'limits' });
const own = install.namespace;
const ours = credentialsSecretName('team', 'weather');
const content = Buffer.from('not for the operator').toString('base64');
const secrets = (namespace: string) => `/api/v1/namespaces/${namespace}/secrets`;
const secret = (namespace: string, name: string, more: object = {}, metadata: object = {}) => ({
  apiVersion: 'v1',
  kind: 'Secret',
  metadata: { namespace, name, ...metadata },
  ...more,
});
const send = (method: string, path: string, body?: unknown) => kube.request(method, path, body, { who: operator });
const patch = (type: string, path: string, body: unknown) =>
  kube.request('PATCH', path, body, { who: operator, contentType: `application/${type}` });
const shows = (answer: Answer) => JSON.stringify(answer).includes(content);

/** The finalizer makes a delete answer with the object. */
const foreign = [
  ['team', 'database'],
  ['team', 'rossoctl-registration-0'],
  ['team', install.certificateSecret],
  [own, 'registrar'],
  [own, ours],
] as const;

before(async () => {
  const chart = Testing.chart();
  const permissions = [{ apiGroup: '', resources: ['secrets'], verbs: ['create'], scope: 'watched', why: '' }] as const;
  operatorLimits(chart, {
    namespace: own,
    serviceAccountName: install.serviceAccount,
    instance: undefined,
    permissions,
  });
  for (const object of Testing.synth(chart)) await kube.create(object);
  await makeNamespace(kube, own);
  await makeNamespace(kube, 'team', { tier: 'gold' });
  for (const [namespace, name] of foreign) {
    await kube.create(secret(namespace, name, { data: { key: content } }, { finalizers: ['example.test/keep'] }));
  }
  await eventually(async () => forbidden(await send('POST', `${secrets('team')}?dryRun=All`, secret('team', 'probe'))));
});

test('the operator writes the Secrets that are named as its own', async () => {
  const tls = { type: 'kubernetes.io/tls', data: { 'tls.crt': '', 'tls.key': '' } };
  for (const object of [
    secret('team', ours),
    secret(own, 'rossoctl-registration-0'),
    secret(own, install.certificateSecret, tls),
  ]) {
    const { namespace, name } = object.metadata;
    const path = `${secrets(namespace)}/${name}`;
    allowed(await send('POST', secrets(namespace), object));
    allowed(await send('PUT', path, object));
    allowed(await patch('merge-patch+json', path, { stringData: { key: 'new' } }));
    allowed(await send('DELETE', path));
  }
});

test('every write of another Secret is refused and shows nothing, also if it changes nothing or is a dry run', async () => {
  for (const [namespace, name] of foreign) {
    for (const query of ['?fieldManager=m', '?fieldManager=m&dryRun=All']) {
      const path = `${secrets(namespace)}/${name}${query}`;
      for (const answer of [
        await patch('merge-patch+json', path, {}),
        await patch('merge-patch+json', path, { stringData: { key: 'new' } }),
        await patch('strategic-merge-patch+json', path, {}),
        await patch('json-patch+json', path, []),
        await patch('apply-patch+yaml', path, secret(namespace, name)),
        await send('PUT', path, secret(namespace, name)),
        await send('POST', `${secrets(namespace)}${query}`, secret(namespace, name)),
        await send('DELETE', path),
      ]) {
        forbidden(answer, /may write only Secrets named/);
        assert.ok(!shows(answer));
      }
    }
  }
  allowed(await kube.patch(`${secrets('team')}/database`, {}, developer));
});

test('a Secret under one of the operator’s names cannot be an account’s token, nor of another type', async () => {
  const annotations = { 'kubernetes.io/service-account.name': 'default' };
  for (const [namespace, name] of [
    ['team', ours],
    [own, 'rossoctl-registration-0'],
    [own, install.certificateSecret],
  ] as const) {
    for (const type of ['kubernetes.io/service-account-token', 'example.test/other']) {
      const object = secret(namespace, name, { type }, { annotations });
      forbidden(await send('POST', secrets(namespace), object), /type Opaque/);
      const path = `${secrets(namespace)}/${name}?fieldManager=m`;
      forbidden(await patch('apply-patch+yaml', path, object), /type Opaque/);
    }
  }
});

test('a patch that fails before admission shows a Secret; a create, update or delete that fails does not', async () => {
  const path = `${secrets('team')}/database`;
  const malformed = await patch('merge-patch+json', path, { type: 1 });
  assert.deepEqual([malformed.code, shows(malformed)], [422, true]);
  const guess = async (value: string) =>
    (await patch('json-patch+json', path, [{ op: 'test', path: '/data/key', value }])).code;
  assert.deepEqual([await guess(content), await guess('')], [403, 422]);
  const apply = async (key: string) =>
    (await patch('apply-patch+yaml', `${path}?fieldManager=m`, secret('team', 'database', { data: { key } }))).code;
  assert.deepEqual([await apply(content), await apply('')], [403, 409]);

  for (const answer of [
    await send('POST', secrets('team'), secret('team', 'database', { type: 1 })),
    await send('PUT', path, secret('team', 'database', { type: 1 })),
    await send('PUT', path, secret('team', 'database', { type: 'example.test/other' })),
    await send('PUT', path, secret('team', 'database', {}, { resourceVersion: '1' })),
    await send('DELETE', path, { preconditions: { resourceVersion: '1' } }),
  ]) {
    assert.ok(answer.code >= 400 && !shows(answer), answer.message);
  }
});

test('on a Namespace the operator sets and removes Istio’s two labels, and changes nothing else', async () => {
  const change = (name: string, metadata: object) => kube.patch(`/api/v1/namespaces/${name}`, { metadata }, operator);
  const labels = { 'istio.io/dataplane-mode': 'ambient', 'istio-discovery': 'enabled' };
  allowed(await change('team', { labels }));
  for (const metadata of [
    { labels: { 'pod-security.kubernetes.io/enforce': 'privileged' } },
    { labels: { tier: 'silver' } },
    { labels: { tier: null } },
    { labels: { 'istio.io/dataplane-mode': 'none' } },
    { annotations: { 'rossoctl.io/istio-mesh': 'enabled' } },
    { finalizers: ['example.test/keep'] },
    { ownerReferences: [{ apiVersion: 'v1', kind: 'Namespace', name: 'gone', uid: 'gone' }] },
  ]) {
    forbidden(await change('team', metadata), /only set or remove the labels/);
  }
  allowed(await change('team', { labels: { 'istio.io/dataplane-mode': null, 'istio-discovery': null } }));
  for (const name of ['kube-system', own]) forbidden(await change(name, { labels }), /may not change the Namespaces/);
});
