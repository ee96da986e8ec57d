/** Each environment's tree on an API server that has nothing but SPIRE's namespace: it applies as written, twice without a change, and locks nobody out. */

import assert from 'node:assert/strict';
import { readdirSync } from 'node:fs';
import path from 'node:path';
import { after, before, describe, test } from 'node:test';
import { type Manifest, manifestsOf, treeOf } from '../../stacks/tree.ts';
import { writeTree } from '../../stacks/write-tree.ts';
import { one, platform } from '../constructs/synthesized.ts';
import { lacks } from '../lab/older-releases.ts';
import { eventually } from '../support/engine-bed.ts';
import { appOf, platformEnvironments } from '../support/environments.ts';
import { type Answer, allowed, type Json } from './kube.ts';
import { makeNamespace, startCluster, untilAccount } from './policy-bed.ts';
import { pod } from './workloads.ts';

const { plane, kube, run } = await startCluster({ name: 'install', withControllerManager: true });

const crd = '/apis/apiextensions.k8s.io/v1/customresourcedefinitions/agentruntimes.agent.rossoctl.dev';

const labels = { 'rossoctl.io/type': 'agent' };

async function admit(namespace: string, object: Json) {
  await untilAccount(kube, namespace);
  return kube.request('POST', `/api/v1/namespaces/${namespace}/pods?dryRun=All`, object);
}

/** Empties the cluster for the next environment. Admission has its own cache of namespaces, so that is what is asked. */
async function deleteNamespaces(names: readonly string[]): Promise<void> {
  for (const name of names) await kube.request('DELETE', `/api/v1/namespaces/${name}`);
  for (const name of names) {
    const url = `/api/v1/namespaces/${name}/configmaps?dryRun=All`;
    await eventually(async () => assert.equal((await kube.request('POST', url, { metadata: { name } })).code, 404));
  }
}

const namespacesOfAgents = (manifests: readonly Manifest[]) =>
  manifests
    .filter(({ kind, metadata }) => kind === 'Namespace' && metadata.name !== 'rossoctl-system')
    .map(({ metadata }) => metadata.name);

/** Namespaces that the tree puts something in and does not make: they must be there. */
const presupposed = (manifests: readonly Manifest[]) => {
  const made = manifests.filter(({ kind }) => kind === 'Namespace').map(({ metadata }) => metadata.name);
  const used = manifests.flatMap(({ metadata }) => metadata.namespace ?? []);
  return [...new Set(used)].filter((name) => !made.includes(name));
};

for (const environment of platformEnvironments()) {
  describe(`the tree of ${environment}`, () => {
    const manifests = manifestsOf(appOf(environment));
    const [agents = 'default'] = namespacesOfAgents(manifests);
    const dir = path.join(plane.dir, `tree-${environment}`);
    before(async () => {
      writeTree(dir, treeOf(manifests));
      for (const name of presupposed(manifests)) await makeNamespace(kube, name);
    });
    after(() => deleteNamespaces(['rossoctl-system', 'spire', 'unlabelled', ...namespacesOfAgents(manifests)]));

    test('presupposes the namespace of SPIRE where signatures are verified, and no other', () => {
      assert.deepEqual(presupposed(manifests), ['local', 'minimal'].includes(environment) ? [] : ['spire']);
    });

    test('applies on an empty cluster, in one go, as a folder of files', async () => {
      const ran = await run('apply', '--server-side', '--validate=strict', '-R', '-f', dir);
      assert.equal(ran.stdout.trim().split('\n').length, manifests.length);
      assert.doesNotMatch(ran.stderr, /warning/i);
    });

    test('a second time, as a kustomization, nothing changes', async () => {
      const versions = async () => {
        const columns = 'custom-columns=:.kind,:.metadata.name,:.metadata.uid,:.metadata.generation';
        const { stdout } = await run('get', '-R', '-f', dir, '-o', columns);
        // Where that field is dropped, each apply counts as a change of the CRDs.
        const dropsFields = lacks('selectableFields', 31) !== false;
        return dropsFields ? stdout.replaceAll(/^(CustomResourceDefinition .*) \d+$/gm, '$1') : stdout;
      };
      const firstVersions = await versions();
      // The first apply has validated them, and kubectl needs two thirds of its time for that.
      await run('apply', '--server-side', '--validate=false', '-k', dir);
      assert.deepEqual(await versions(), firstVersions);
    });

    test('the CRD is established, structural, and its columns and short names answer', async () => {
      await eventually(async () => {
        const { body } = await kube.request('GET', crd);
        const conditions =
          (body['status'] as { conditions?: readonly { type: string; status: string }[] }).conditions ?? [];
        assert.equal(
          conditions.some(({ type }) => type === 'NonStructuralSchema'),
          false,
        );
        assert.equal(conditions.find(({ type }) => type === 'Established')?.status, 'True');
        // This also refreshes kubectl's discovery cache.
        assert.match((await run('api-resources')).stdout, /agentcards.*agentruntimes/s);
      });
      await run('get', 'art,agentrt,agentruntimes,rossoctl', '-A');
    });

    test('with no operator running, system pods, its own pods and unlabelled pods are created', async () => {
      await eventually(async () => {
        assert.match(
          (await admit(agents, pod('agent', labels))).message,
          /failed calling webhook "inject\.rossoctl\.io"/,
        );
      });
      allowed(await admit('kube-system', pod('dns', labels)));
      allowed(await admit('rossoctl-system', pod('ours', labels)));
      allowed(await admit(agents, pod('plain')));
      allowed(await admit(agents, pod('opted-out', { ...labels, 'rossoctl.io/inject': 'disabled' })));
    });

    test('a namespace without the opt-in label is asked only where the install does not require the label', async () => {
      await makeNamespace(kube, 'unlabelled');
      const { code } = await admit('unlabelled', pod('agent', labels));
      // local, demo and minimal watch every namespace; dev only those it lists; production only those that opt in.
      assert.equal(code, ['local', 'demo', 'minimal'].includes(environment) ? 500 : 201);
    });

    test('with no operator running, an AgentRuntime’s finalizers can still be removed and it goes', async () => {
      const collection = `/apis/agent.rossoctl.dev/v1alpha1/namespaces/${agents}/agentruntimes`;
      const object = {
        apiVersion: 'agent.rossoctl.dev/v1alpha1',
        kind: 'AgentRuntime',
        metadata: { name: 'weather', finalizers: ['rossoctl.io/cleanup'] },
        spec: { type: 'agent', targetRef: { apiVersion: 'apps/v1', kind: 'Deployment', name: 'weather' } },
      };
      const validatorIsCalled = (send: () => Promise<Answer>) =>
        eventually(async () =>
          assert.match((await send()).message, /failed calling webhook "agentruntime\.rossoctl\.io"/),
        );
      await validatorIsCalled(() => kube.request('POST', `${collection}?dryRun=All`, object));
      const hook = '/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations/rossoctl-validator';
      await kube.request('DELETE', hook);
      await eventually(async () => allowed(await kube.request('POST', collection, object)));
      await kube.create(one(manifests, 'ValidatingWebhookConfiguration'));
      await validatorIsCalled(() => kube.patch(`${collection}/weather?dryRun=All`, { spec: { type: 'tool' } }));
      allowed(await kube.patch(`${collection}/weather`, { metadata: { annotations: { a: 'b' } } }));
      allowed(await kube.request('DELETE', `${collection}/weather`));
      allowed(await kube.patch(`${collection}/weather`, { metadata: { finalizers: null } }));
      assert.equal((await kube.request('GET', `${collection}/weather`)).code, 404);
    });

    test('removed in the documented order, nothing is left that could refuse a pod', async () => {
      const groups = readdirSync(dir, { withFileTypes: true }).filter((entry) => entry.isDirectory());
      const names = groups.map(({ name }) => name).sort();
      for (const group of names.filter((name) => name !== '00-namespaces').toReversed()) {
        await run('delete', '--wait=false', '-R', '-f', path.join(dir, group));
      }
      await eventually(async () => allowed(await admit(agents, pod('after', labels))));
      await eventually(async () => {
        const { stdout } = await run('get', '-R', '-f', dir, '--ignore-not-found', '-o', 'name');
        assert.match(stdout, /^(namespace\/.*\n)*$/);
      });
    });
  });
}

/** Server-side apply of a cluster-scoped object, without force. */
function apply(object: Manifest): Promise<Answer> {
  const contentType = 'application/apply-patch+yaml';
  return kube.request('PATCH', `${urlOf(object)}?fieldManager=installer`, object, { contentType });
}

const urlOf = ({ apiVersion, kind, metadata }: Manifest) =>
  `/apis/${apiVersion}/${kind.toLowerCase()}s/${metadata.name}`;

/** One pass of AKS' Admissions Enforcer: it adds two exclusions to each webhook, unless the configuration opts out. */
async function enforceAsAks(object: Manifest): Promise<void> {
  const { metadata, webhooks } = (await kube.request('GET', urlOf(object))).body as Pick<Manifest, 'metadata'> & {
    readonly webhooks: readonly { readonly namespaceSelector: { readonly matchExpressions?: readonly object[] } }[];
  };
  if ({ ...metadata.labels, ...metadata.annotations }['admissions.enforcer/disabled'] === 'true') return;
  const added = [
    { key: 'control-plane', operator: 'NotIn', values: ['true'] },
    { key: 'kubernetes.azure.com/managedby', operator: 'NotIn', values: ['aks'] },
  ];
  const changed = webhooks.map(({ namespaceSelector: { matchExpressions = [], ...selector }, ...hook }) => ({
    ...hook,
    namespaceSelector: { ...selector, matchExpressions: [...matchExpressions, ...added] },
  }));
  allowed(await kube.patch(`${urlOf(object)}?fieldManager=admissionsenforcer`, { webhooks: changed }));
}

for (const kind of ['MutatingWebhookConfiguration', 'ValidatingWebhookConfiguration']) {
  test(`beside AKS' enforcer a second apply of the ${kind} has no conflict, thanks to its annotation`, async (t) => {
    const object = one(platform(), kind);
    t.after(() => kube.request('DELETE', urlOf(object)));
    const twice = async (applied: Manifest) => {
      allowed(await apply(applied));
      await enforceAsAks(applied);
      return apply(applied);
    };
    allowed(await twice(object));
    const { message } = await twice({ ...object, metadata: { ...object.metadata, annotations: {} } });
    assert.match(message, /conflicts? with "admissionsenforcer".*namespaceSelector/s);
  });
}
