/** The examples as a user has them, copied and run with the npm package, on a real API server: all of it is taken, and tenants stay apart. */

import assert from 'node:assert/strict';
import { globSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { before, describe, test } from 'node:test';
import { allowed, forbidden, type Json } from '../policy-cluster/kube.ts';
import { makeNamespace, startCluster } from '../policy-cluster/policy-bed.ts';
import { eventually } from '../support/engine-bed.ts';
import { type Consumer, makeConsumer } from './consumer.ts';
import {
  admittedRows,
  card,
  configMap,
  deploymentOf,
  forgedRows,
  injected,
  podOf,
  refusedRows,
  runtime,
  serviceOf,
} from './tenant-rows.ts';

const { plane, kube, run } = await startCluster({ name: 'examples', withControllerManager: true });
let consumer: Consumer;
before(async () => {
  consumer = makeConsumer(plane.dir, ['single-agent', 'fleet', 'multi-tenant', 'component']);
  consumer.node('fleet/main.ts', 'fleet-tree');
  consumer.node('multi-tenant/main.ts', 'tenants-tree');
  await makeNamespace(kube, 'team1');
  await apply('fleet-tree/00-namespaces');
  // Without the registrations, whose operator does not run here, and which come last.
  await apply('tenants-tree/00-namespaces');
  // From before the policies.
  await kube.request('POST', '/apis/apps/v1/namespaces/atlas/deployments', deploymentOf('older', { hostPID: true }));
  await apply('tenants-tree/10-crds');
  await eventually(async () => assert.match((await run('api-resources')).stdout, /agentcards.*agentruntimes/s));
  for (const group of ['20-configuration', '30-rbac', '60-policy', '80-workloads']) {
    await apply(`tenants-tree/${group}`);
  }
});

/** Unvalidated by default, because kubectl needs two thirds of its time for that. */
async function apply(where: string, how = ['--validate=false']): Promise<string> {
  const from = path.join(consumer.folder, where);
  const ran = await run('apply', '--server-side', ...how, '-R', '-f', from);
  assert.doesNotMatch(ran.stderr, /warning/i);
  return ran.stdout;
}

/** One object a file. */
const filesIn = (tree: string) => globSync('**/*.yaml', { cwd: path.join(consumer.folder, tree) }).length;

test('the API server would take everything that the examples print and write', async () => {
  writeFileSync(path.join(consumer.folder, 'weather.yaml'), consumer.node('single-agent/main.ts'));
  writeFileSync(path.join(consumer.folder, 'search.yaml'), consumer.node('single-agent/enrol.ts'));
  const rows = [
    ['weather.yaml', 4],
    ['search.yaml', 1],
    ['fleet-tree', filesIn('fleet-tree')],
    ['tenants-tree', filesIn('tenants-tree')],
  ] as const;
  for (const [where, count] of rows) {
    const out = await apply(where, ['--validate=strict', '--dry-run=server']);
    assert.equal(out.trim().split('\n').length, count, where);
  }
});

test('the component finds in the package what it imports', () => {
  const code = "process.stdout.write(typeof (await import('./component/agent-team.ts')).AgentTeam)";
  assert.equal(consumer.node('--input-type=module', '-e', code), 'function');
});

const api = '/apis/agent.rossoctl.dev/v1alpha1/namespaces';
/** Whoever is impersonated is in `system:authenticated` as well. */
const developer = { user: 'alice', groups: ['atlas-developers'] };
const admin = { user: 'root', groups: ['system:masters'] };

describe('a developer of one tenant', () => {
  const dry = '?dryRun=All';
  const create = (url: string, body: Json, who = developer) => kube.request('POST', `${url}${dry}`, body, { who });
  const merge = { who: developer, contentType: 'application/merge-patch+json' };
  const defaultsLabel = { 'rossoctl.io/defaults': 'true' };
  const own = '/api/v1/namespaces/atlas';

  // Rights and policies take a moment from their creation to the first answer that follows from them.
  before(() =>
    eventually(async () => {
      const asked = [
        await create(`${own}/configmaps`, configMap('probe', defaultsLabel)),
        await create(`${own}/configmaps`, configMap('rossoctl-authbridge-config')),
        await create(`${api}/atlas/agentruntimes`, runtime('probe', { spiffe: {} })),
        await create(`${own}/pods`, podOf({ hostPID: true })),
        await create(`${own}/services`, serviceOf({ type: 'NodePort' })),
      ];
      for (const answer of asked) forbidden(answer, /platform team|the operator’s|may not access the node/);
      // A pod also needs the default ServiceAccount, the LimitRange and the status of the quota.
      allowed(await create(`${own}/pods`, podOf()));
      for (const [url, body] of admittedRows) allowed(await create(url, body));
    }),
  );

  test('writes agents of its own, as the platform’s examples have them', async () => {
    const identity = { allowedAudiences: ['atlas'] };
    allowed(await create(`${api}/atlas/agentruntimes`, runtime('weather', identity)));
    allowed(await create(`${own}/configmaps`, configMap('weather-settings')));
    await kube.untilStatus(`${api}/atlas/agentruntimes`, 200, developer);
  });

  test('sees nothing of another tenant, and nothing cluster-wide', async () => {
    for (const url of [
      `${api}/borealis/agentruntimes`,
      `${api}/borealis/agentcards`,
      '/api/v1/namespaces/borealis/secrets',
      '/apis/agent.rossoctl.dev/v1alpha1/agentruntimes',
      '/api/v1/namespaces/rossoctl-system/configmaps',
    ]) {
      forbidden(await kube.request('GET', url, undefined, { who: developer }));
    }
    const { code } = await create(`${api}/borealis/agentruntimes`, runtime('weather'));
    assert.equal(code, 403);
  });

  test('reads AgentCards, which say who is verified, and writes none', async () => {
    await kube.untilStatus(`${api}/atlas/agentcards`, 200, developer);
    forbidden(await create(`${api}/atlas/agentcards`, card));
  });

  test('takes nothing of a node, no priority and no address, in pods, templates and Services', async () => {
    for (const [url, body, says] of refusedRows) {
      const { code, message } = await create(url, body);
      const sent = JSON.stringify(body);
      assert.equal(code, 403, `${sent}: ${message}`);
      assert.match(message, says, sent);
    }
    for (const [url, body] of admittedRows) {
      const { code, message } = await create(url, body);
      assert.equal(code, 201, `${JSON.stringify(body)}: ${message}`);
    }
  });

  test('has pods injected as the webhook does it, and puts nothing of its own into what changes their network', async () => {
    const { code, message } = await create(`${own}/pods`, injected as unknown as Json);
    assert.equal(code, 201, message);
    for (const [title, pod] of forgedRows) {
      const refused = await create(`${own}/pods`, pod as unknown as Json);
      assert.equal(refused.code, 403, `${title}: ${refused.message}`);
      assert.match(refused.message, /container \S+, securityContext\.capabilities\.add: /, title);
    }
  });

  test('scales and labels what is older than the policies, and changes its pods to what they allow', async () => {
    const url = `/apis/apps/v1/namespaces/atlas/deployments/older${dry}`;
    const patch = (body: Json) => kube.request('PATCH', url, body, merge);
    const template = (spec: Json) => ({ spec: { template: { spec } } });
    for (const body of [{ spec: { replicas: 1 } }, { metadata: { labels: { a: 'b' } } }, template({ hostPID: null })]) {
      const { code, message } = await patch(body);
      assert.equal(code, 200, message);
    }
    const { code, message } = await patch(template({ hostIPC: true }));
    assert.equal(code, 403, message);
  });

  test('raises no quota and grants no right', async () => {
    const quota = await kube.request('PATCH', `${own}/resourcequotas/quota${dry}`, { spec: { hard: {} } }, merge);
    assert.equal(quota.code, 403);
    const rbac = '/apis/rbac.authorization.k8s.io/v1/namespaces/atlas';
    const { code } = await create(`${rbac}/rolebindings`, {
      apiVersion: 'rbac.authorization.k8s.io/v1',
      kind: 'RoleBinding',
      metadata: { name: 'friends' },
      roleRef: { apiGroup: 'rbac.authorization.k8s.io', kind: 'ClusterRole', name: 'edit' },
      subjects: [],
    });
    assert.equal(code, 403);
  });

  test('neither changes, relabels nor deletes the namespace’s defaults, nor adds some; the platform team does', async () => {
    const url = `${own}/configmaps/rossoctl-defaults${dry}`;
    const changes = [
      ['PATCH', { data: { 'config.yaml': '{}' } }],
      ['PATCH', { metadata: { labels: { 'rossoctl.io/defaults': null } } }],
      ['DELETE', undefined],
    ] as const;
    for (const [method, body] of changes) {
      const options = method === 'PATCH' ? merge : { who: developer };
      const refused = await kube.request(method, url, body, options);
      assert.equal(refused.code, 403, JSON.stringify(body));
      assert.match(refused.message, /rossoctl\.io\/defaults are the platform team’s .* leave the label out/);
      const done = await kube.request(method, url, body, { ...options, who: admin });
      assert.equal(done.code, 200, done.message);
    }
    // The first by name would count.
    const refused = await create(`${own}/configmaps`, configMap('aaa', defaultsLabel));
    assert.equal(refused.code, 403);
    assert.equal((await create(`${own}/configmaps`, configMap('aaa', defaultsLabel), admin)).code, 201);
  });

  test('neither makes, changes nor deletes the configuration of injected sidecars; the operator and the platform team do', async () => {
    const operator = { user: 'system:serviceaccount:rossoctl-system:rossoctl-operator', groups: [] };
    const name = 'rossoctl-authbridge-config';
    const body = { ...configMap(name, { 'app.kubernetes.io/managed-by': 'rossoctl-operator' }) };
    const url = `${own}/configmaps/${name}`;
    const apply = { contentType: 'application/apply-patch+yaml' };
    const applied = `${url}?fieldManager=test&force=true`;
    const refused = async (method: string, at: string, sent?: Json, how: object = {}) => {
      const { code, message } = await kube.request(method, at, sent, { ...how, who: developer });
      assert.equal(code, 403, `${method} ${at}: ${message}`);
      assert.match(message, /rossoctl-authbridge-config is the operator’s: .* choose another name/);
    };
    await refused('POST', `${own}/configmaps`, body);
    await refused('PATCH', applied, body, apply);
    for (const who of [admin, operator]) {
      const { code, message } = await kube.request('PATCH', applied, body, { ...apply, who });
      assert.ok(code === 200 || code === 201, `${who.user}: ${message}`);
    }
    await refused('PATCH', url, { data: { IDENTITY_REALM: 'borealis' } }, merge);
    await refused('DELETE', url);
    await refused('DELETE', `${own}/configmaps?fieldSelector=metadata.name%3D${name}`);
    assert.equal((await kube.request('DELETE', url, undefined, { who: operator })).code, 200);
  });

  test('chooses no trust domain and no realm', async () => {
    for (const [identity, says] of [
      [{ spiffe: { trustDomain: 'borealis.example' } }, /spec\.identity\.spiffe: .* leave it out/],
      [
        { clientRegistration: { provider: 'keycloak', keycloak: { realm: 'borealis' } } },
        /spec\.identity\.clientRegistration: .* leave it out/,
      ],
    ] as const) {
      const { code, message } = await create(`${api}/atlas/agentruntimes`, runtime('weather', identity));
      assert.equal(code, 403, message);
      assert.match(message, says);
    }
  });

  test('runs as many pods as the quota says, each with the requests that it counts', async () => {
    const post = () => create(`${own}/pods`, podOf());
    allowed(await post());
    await kube.patch(`${own}/resourcequotas/quota`, { spec: { hard: { pods: '0' } } });
    await eventually(async () => forbidden(await post(), /exceeded quota/));
  });
});

test('a tenant’s namespace can be deleted: the policies do not hold its defaults back', async () => {
  allowed(await kube.request('DELETE', '/api/v1/namespaces/cumulus'));
  await kube.untilStatus('/api/v1/namespaces/cumulus', 404);
});
