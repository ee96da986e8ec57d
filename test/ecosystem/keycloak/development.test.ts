/** The development form of the bundled Keycloak on a node, from an empty cluster: `rossoctl call`, its rights, and lost data. */

// oxlint-disable no-new -- constructs add themselves to their scope

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { after, test } from 'node:test';
import { parse } from 'yaml';
import { Agent, Tool } from '../../../constructs/index.ts';
import { effectiveProps } from '../../../constructs/platform/effective-props.ts';
import { kinds } from '../../../runtime/api/kinds.ts';
import { compiledDefaults } from '../../../runtime/config/schema/platform.ts';
import { permissiveRules } from '../../../runtime/features/network-policy/policies.ts';
import { provideStorage } from '../../lab/storage.ts';
import { eventually } from '../../support/engine-bed.ts';
import { tokenOf } from '../../support/operator-platform.ts';
import { echoProps, namespace, objectsWith, startBed, startMs } from './bed.ts';

const own = 'rossoctl-system';
const { platform, objects } = objectsWith({ keycloak: true, featureGates: { injectTools: true } }, (chart) => {
  new Agent(chart, 'broken', { name: 'broken', image: 'lab.local/absent:1', imagePullPolicy: 'Never' });
  new Tool(chart, 'ledger', { name: 'ledger', ...echoProps, replicas: 0 });
});

const bed = await startBed();
after(() => bed.stop());
const it = (name: string, body: Parameters<typeof bed.explained>[1]) => void test(name, bed.explained(own, body));

const restricted = { metadata: { labels: { 'pod-security.kubernetes.io/enforce': 'restricted' } } };
const adminSecret = async () => {
  const { data = {} } = await bed.client.get(kinds.secret, { namespace: own, name: 'rossoctl-keycloak-admin' });
  return Object.fromEntries(Object.entries(data).map(([key, value]) => [key, Buffer.from(value, 'base64').toString()]));
};
const leftovers = () =>
  bed.kubectl('get', 'pods,secrets', '-A', '-l', 'app.kubernetes.io/name=rossoctl-caller', '-o', 'name');
const helloPods = async () => {
  const pods = await bed.podsOf(namespace);
  return pods.filter(({ metadata }) => metadata.name?.startsWith('hello-')).map(({ metadata }) => metadata.uid);
};

/** Sends a request to the admin API from inside Keycloak's pod, as the user `admin`; returns its status. */
async function asAdmin(method: string, route: string): Promise<string> {
  const { username = '', password = '' } = await adminSecret();
  const script = `
    const [username, password, method, route] = process.argv.slice(1);
    const body = new URLSearchParams({ grant_type: 'password', client_id: 'admin-cli', username, password });
    const login = await fetch('http://localhost:8080/realms/master/protocol/openid-connect/token', { method: 'POST', body });
    const headers = { authorization: 'Bearer ' + (await login.json()).access_token };
    console.log((await fetch('http://localhost:8080/admin' + route, { method, headers })).status);`;
  const exec = ['exec', '-n', own, 'deployment/rossoctl-keycloak', '-c', 'realm', '--', 'node', '-e', script, '--'];
  return (await bed.kubectl(...exec, username, password, method, route)).trim();
}

it('without a default StorageClass, call says what to set', async () => {
  await bed.apply(objects.filter(({ kind }) => kind === 'Namespace'));
  await bed.install(
    objects.map((each) =>
      each.metadata.name === own ? { ...each, metadata: { ...each.metadata, ...restricted.metadata } } : each,
    ),
  );
  const { code, err } = await bed.rossoctl(['call', 'hello']);
  assert.match(err, /the cluster has no default StorageClass.*keycloak\.database/);
  assert.equal(code, 1);
  assert.match((await bed.rossoctl(['doctor'])).out, /no\s+default\s+StorageClass/);
});

it('call waits for the first start, and the agent gets a token that is for it alone', async (t) => {
  await provideStorage(bed.name);
  // As the message advises: the scheduler may not look at the waiting pod again for five minutes.
  await bed.kubectl('delete', 'pods', '-n', own, '-l', 'app.kubernetes.io/name=rossoctl-keycloak');
  const beganMs = Date.now();
  const { method, url, claims } = await bed.echoed(['hello', '--wait', '15m']);
  t.diagnostic(`first answer after ${Math.round((Date.now() - beganMs) / 1000)} s`);
  assert.deepEqual([method, url], ['GET', '/']);
  assert.deepEqual(
    [claims.iss, claims.azp, claims.aud],
    [platform.issuer, 'rossoctl-caller', 'system:serviceaccount:agents:hello'],
  );
  await eventually(async () => assert.equal(await leftovers(), ''));
});

it('the generated password lets a person administer the realm, and is in no log', async () => {
  assert.equal(await asAdmin('GET', '/realms/rossoctl/users'), '200');
  const { password = '', 'client-secret': clientSecret = '' } = await adminSecret();
  const logs = await bed.kubectl('logs', '-n', own, 'deployment/rossoctl-keycloak', '--all-containers');
  for (const secret of [password, clientSecret]) assert.ok(secret.length > 40 && !logs.includes(secret));
  await eventually(async () => {
    const { data } = await bed.client.get(kinds.configMap, { namespace: own, name: 'rossoctl-keycloak-status' });
    assert.equal(data?.['problem'], '');
  });
});

it('the method, path, headers and body arrive as they were written, and a 404 gives exit code 1', async () => {
  const body = '{"city":"Tromsø $(HOME) \\"x\\""}';
  const sent = await bed.echoed(['hello', '-n', namespace, '--path', '/a b?q=1', '-d', body, '-H', 'X-Team: one']);
  assert.deepEqual(
    [sent.method, sent.url, sent.body, sent.headers['content-type'], sent.headers['x-team']],
    ['POST', '/a%20b?q=1', body, 'application/json', 'one'],
  );
  const { code, out, err } = await bed.rossoctl(['call', 'hello', '--path', '/missing']);
  assert.deepEqual([code, JSON.parse(out).url], [1, '/missing']);
  assert.match(err, /HTTP 404/);
});

it('no pod spec and no log has a token, and Ctrl-C removes the pod', async () => {
  const child = bed.start(['call', 'hello', '--path', '/hang']);
  const [first] = await Promise.race([once(child.stdout, 'data'), once(child, 'close')]);
  const [, claims = ''] = JSON.parse(String(first)).headers.authorization.split('.');
  const select = ['-n', namespace, '-l', 'app.kubernetes.io/name=rossoctl-caller'];
  const [spec, log] = [await bed.kubectl('get', 'pods', ...select, '-o', 'json'), await bed.kubectl('logs', ...select)];
  assert.match(log, /^report \d+ /m);
  const decoded = log.replaceAll(/\S{40,}/g, (word) => Buffer.from(word, 'base64').toString());
  for (const seen of [spec, log, decoded]) assert.ok(!seen.includes(claims) && !seen.includes('eyJhbGci'));
  child.kill('SIGINT');
  assert.deepEqual(await once(child, 'close'), [null, 'SIGINT']);
  await eventually(async () => assert.equal(await leftovers(), ''));
});

it('what waiting cannot mend ends the command with its cause', async () => {
  const causes = {
    broken: /Pod broken-\S+: the image of container \S+ cannot be pulled/,
    helo: /no AgentRuntime helo; did you mean hello\?/,
    ledger: /identity\.toolLogin: true/,
  };
  await Promise.all(
    Object.entries(causes).map(async ([name, cause]) => {
      const { code, err } = await bed.rossoctl(['call', name]);
      assert.match(err, cause);
      assert.doesNotMatch(err, /--wait has timed out/);
      assert.equal(code, 1);
    }),
  );
});

it('a user is told which rights are missing, and with them gets none of the operator’s or Keycloak’s', async () => {
  const user = `${namespace}:ada`;
  const bind = (name: string, where: string, role: string) =>
    bed.kubectl('create', 'rolebinding', name, '-n', where, role, `--serviceaccount=${user}`);
  await bed.kubectl('create', 'serviceaccount', 'ada', '-n', namespace);
  await bed.kubectl('create', 'role', 'agents', '-n', namespace, '--verb=list', '--resource=agentruntimes');
  await bind('agents', namespace, '--role=agents');
  const config = parse(readFileSync(bed.kubeconfig, 'utf8'));
  config.users[0].user = { token: await tokenOf(bed.transport, { namespace, name: 'ada' }) };
  const kubeconfig = path.join(bed.folder, 'ada.kubeconfig');
  writeFileSync(kubeconfig, JSON.stringify(config));
  await eventually(async () => {
    const { code, err } = await bed.rossoctl(['call', 'hello', '-n', namespace], kubeconfig);
    assert.match(
      err,
      /may not create serviceaccounts\/token rossoctl-caller.*--role rossoctl-caller.*may not create pods.*create secrets/,
    );
    assert.equal(code, 2);
  });
  await bind('calls', own, '--role=rossoctl-caller');
  await bind('edits', namespace, '--clusterrole=edit');
  await eventually(() => bed.echoed(['hello', '-n', namespace], kubeconfig));
  for (const right of [
    ['create', 'pods'],
    ['get', 'secrets/rossoctl-keycloak-admin'],
    ['create', 'serviceaccounts/rossoctl-operator', '--subresource=token'],
  ]) {
    await assert.rejects(bed.kubectl('auth', 'can-i', ...right, '-n', own, `--as=system:serviceaccount:${user}`));
  }
});

it('a deleted realm comes back with its clients, under the policy of a verified agent', async () => {
  const props = {
    keycloak: true,
    networkPolicies: { enforce: true },
    config: { networkPolicy: { verifiedEgress: 'agents' } },
  } as const;
  const settings = {
    ...compiledDefaults.networkPolicy,
    ...effectiveProps(props).config.networkPolicy,
    dns: compiledDefaults.networkPolicy.dns,
  };
  const rules = permissiveRules({ operatorNamespace: own, settings, metricsPort: 15125 });
  const { spec } = await bed.client.get(kinds.deployment, { namespace, name: 'hello' });
  const policy = { podSelector: spec.selector, policyTypes: ['Ingress', 'Egress'], ...rules };
  await bed.apply([
    {
      apiVersion: 'networking.k8s.io/v1',
      kind: 'NetworkPolicy',
      metadata: { namespace, name: 'verified' },
      spec: policy,
    },
  ]);
  const before = await bed.echoed(['hello']);
  assert.equal(await asAdmin('DELETE', '/realms/rossoctl'), '204');
  assert.notEqual((await bed.echoed(['hello'])).keyId, before.keyId);
});

it('after the loss of the volume and an interrupted first start, the same agent pod is served again', async (t) => {
  const [before, pods, secret] = [await bed.echoed(['hello']), await helloPods(), await adminSecret()];
  const removePod = (...how: readonly string[]) =>
    bed.kubectl('delete', 'pods', '-n', own, '-l', 'app.kubernetes.io/name=rossoctl-keycloak', ...how);
  const log = (container: string) => bed.kubectl('logs', '-n', own, 'deployment/rossoctl-keycloak', '-c', container);
  await bed.kubectl('delete', 'pvc', '-n', own, 'rossoctl-keycloak', '--wait=false');
  await removePod();
  await bed.kubectl('wait', '--for=delete', 'pvc/rossoctl-keycloak', '-n', own, '--timeout=100s');
  await bed.apply(objects.filter(({ kind }) => kind === 'PersistentVolumeClaim'));
  await eventually(async () => assert.match(await log('keycloak'), /Initializing database schema/), startMs);
  await removePod('--grace-period=1');
  await eventually(async () => assert.match(await log('init'), /first start of Keycloak was interrupted/));
  const beganMs = Date.now();
  const { keyId } = await bed.echoed(['hello', '--wait', '15m']);
  t.diagnostic(`answer after ${Math.round((Date.now() - beganMs) / 1000)} s`);
  assert.notEqual(keyId, before.keyId);
  assert.deepEqual([await helloPods(), await adminSecret()], [pods, secret]);
});

it('a restart keeps the database, even if the administrator’s Secret is lost', async () => {
  const before = await bed.echoed(['hello']);
  await bed.kubectl('delete', 'secret', '-n', own, 'rossoctl-keycloak-admin');
  await bed.kubectl('delete', 'pods', '-n', own, '-l', 'app.kubernetes.io/name=rossoctl-keycloak');
  assert.equal((await bed.echoed(['hello', '--wait', '15m'])).keyId, before.keyId);
  const { data } = await bed.client.get(kinds.configMap, { namespace: own, name: 'rossoctl-keycloak-status' });
  assert.match(
    data?.['problem'] ?? '',
    /Secret rossoctl-system\/rossoctl-keycloak-admin must hold that client's secret/,
  );
});
