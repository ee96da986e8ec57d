/** Pods whose OAuth clients the operator registers: from their first call, on their way from registering themselves, and without Keycloak. */

import assert from 'node:assert/strict';
import { before, test } from 'node:test';
import { decodeJwt } from 'jose';
import { conditionOf } from '../../runtime/api/conditions.ts';
import { kinds } from '../../runtime/api/kinds.ts';
import type { Pod } from '../../runtime/api/kubernetes.ts';
import { annotations, containers, credentialFiles, credentialsSecretName, install } from '../../runtime/api/names.ts';
import { allContainers } from '../../runtime/config/injection/components.ts';
import type { PartialConfig } from '../../runtime/config/schema/platform.ts';
import { member } from '../../runtime/encoding/json.ts';
import { isReady } from '../../runtime/workload/pods.ts';
import { isInjected, restartsOf, untilInjected } from '../node-cluster/node-bed.ts';
import { constantCalls } from '../support/constant-calls.ts';
import { eventually } from '../support/engine-bed.ts';
import { credentialsSecret, type Provider, providerUrl, realm } from '../support/identity-provider.ts';
import { applyAll } from '../support/operator-platform.ts';
import { untilFound, untilSucceeds } from '../support/until.ts';
import { namespaceDefaults, putConfigMap, runtimeFor } from '../support/workload-objects.ts';
import { type Answer, assertEcho, bedIn, type SidecarBed } from './bed.ts';
import { deployment, service } from './objects.ts';
import { prepareRealm, type Started, serve } from './prepared-realm.ts';
import { agent, tool } from './programs.ts';

/** Each has a Deployment `agent`. The first also has the enrolled `tool`, and `plain`, which has no sidecar and makes the calls. */
const [bySecret, bySvid, bySelf, byRepair] = ['by-secret', 'by-svid', 'by-self', 'by-repair'];
const toolId = `${bySecret}/tool`;
const svidGroup = 20_021;

const identity = { url: providerUrl, realm };
const toTool = { tokenExchange: { routes: [{ host: `tool.${bySecret}.svc`, audience: toolId }] } };
const toPlain = { tokenExchange: { routes: [{ host: `plain.${bySecret}.svc`, scopes: ['profile'] }] } };
const registersItself = {
  ...toPlain,
  identity: { ...identity, adminCredentialsSecret: 'registrar' },
  clientRegistration: { mode: 'sidecar' },
} as const;

/** Only a new pod takes them. */
const resources = { envoyProxy: { requests: { cpu: '51m' } } };

const hasRegistrar = ({ spec }: Pod) => allContainers(spec).some(({ name }) => name === containers.clientRegistration);

/** Returns the declaration of its last test, which ends Keycloak for good. */
export function registrationSuite(started: () => Started): () => void {
  let bed: SidecarBed;
  let provider: Provider;
  let printed: PartialConfig;

  const configure = (namespace: string, config: PartialConfig) =>
    putConfigMap(bed.client, namespaceDefaults(namespace, JSON.stringify(config)));

  const svidConfig = (): PartialConfig => ({
    ...toTool,
    identity: { ...printed.identity },
    spiffe: { volume: 'hostPath' },
  });

  /** The AgentRuntime goes first, so that the first pod is injected, and races with the registration. */
  function deploy(namespace: string, pod: object = {}) {
    const readinessProbe = { httpGet: { path: '/ready', port: 8080 } };
    const own = deployment({ namespace, name: 'agent', program: ['-e', agent], readinessProbe, pod });
    return applyAll(bed.client, [service(namespace, 'agent'), runtimeFor(own), own]);
  }

  before(async () => {
    const { node, spire } = started();
    ({ provider } = started());
    bed = await bedIn(node, bySecret);
    for (const namespace of [bySvid, bySelf, byRepair]) await bedIn(node, namespace);
    await configure(bySecret, { identity, ...toTool });
    await configure(bySelf, registersItself);
    await spire.createPodEntry({ namespace: bySvid, account: 'agent', group: svidGroup });
    const registrar = await provider.admin.createClient(realm, { id: 'registrar' });
    await provider.admin.allowClientManagement(realm, registrar.id);
    await provider.allowAudience(`${bySelf}/agent`);
    const enrolled = deployment({ namespace: bySecret, name: 'tool', program: ['-e', tool] });
    await applyAll(bed.client, [
      { ...credentialsSecret(bySelf, 'registrar', registrar), metadata: { namespace: bySelf, name: 'registrar' } },
      deployment({ namespace: bySecret, name: 'plain', program: ['-e', tool] }),
      service(bySecret, 'plain'),
      service(bySecret, 'tool'),
    ]);
    // It serves on until its Service has let go of it.
    await deploy(bySelf, { terminationGracePeriodSeconds: 8 });
    printed = await prepareRealm(started());
    await serve(node, printed, [bySecret, bySvid, byRepair]);
    await applyAll(bed.client, [
      runtimeFor(enrolled, { type: 'tool', identity: { callers: ['by-*/agent'] } }),
      enrolled,
    ]);
  });

  /** The claims of the token that `target` accepts when the namespace's agent calls it for the holder of `token`. */
  async function claimsAt(target: string, namespace: string, token: string) {
    const bodyOf = (answer: Answer) => {
      assert.equal(answer.status, 200, JSON.stringify(answer));
      return JSON.parse(answer.body ?? '') as Answer & { readonly authorization: string };
    };
    const url = `http://agent.${namespace}.svc:8080/call?u=http://${target}.${bySecret}.svc:8080/`;
    const { authorization } = bodyOf(bodyOf(await bed.ask('plain', url, token)));
    const { aud, azp, sub } = decodeJwt(authorization.replace('Bearer ', ''));
    return { aud, azp, sub };
  }

  const claimsAtTool = (namespace: string) =>
    untilSucceeds(async () => claimsAt('tool', namespace, await provider.userToken()));

  const untilRegistered = (namespace: string, says = /./) =>
    eventually(async () => {
      const { status } = await bed.client.get(kinds.agentRuntime, { namespace, name: 'agent' });
      const condition = conditionOf(status, 'ClientRegistered');
      assert.equal(condition?.reason, 'Registered', JSON.stringify(status));
      assert.match(condition?.message ?? '', says);
    });

  test('with a client secret, an AgentRuntime and a Deployment are enough for a token that the tool accepts', async () => {
    await deploy(bySecret, { terminationGracePeriodSeconds: 8 });
    const first = await bed.untilInjected('agent');
    assert.deepEqual(await claimsAtTool(bySecret), { aud: toolId, azp: `${bySecret}/agent`, sub: provider.userId });
    const same = await bed.untilInjected('agent');
    assert.deepEqual([same.metadata.uid, restartsOf(same)], [first.metadata.uid, 0]);
    assert.equal((await bed.ask('plain', 'http://tool:8080/', await provider.userToken())).status, 401);
  });

  test('with a JWT-SVID they are enough too, and there is no Secret', async () => {
    await configure(bySvid, svidConfig());
    await deploy(bySvid, { serviceAccountName: 'agent', securityContext: { supplementalGroups: [svidGroup] } });
    await untilInjected(bed, bySvid, 'agent');
    const azp = `spiffe://lab.local/ns/${bySvid}/sa/agent`;
    assert.deepEqual(await claimsAtTool(bySvid), { aud: toolId, azp, sub: provider.userId });
    assert.deepEqual((await bed.client.list(kinds.secret, { namespace: bySvid })).items, []);
  });

  test('a refused sidecar has its client repaired and its new secret delivered, but a disabled client stays so', async () => {
    const id = `${byRepair}/agent`;
    const admin = (method: string, path: string, body?: object) =>
      provider.admin.request(method, `/realms/${realm}/clients${path}`, body);
    const path = async () => `/${member(((await admin('GET', `?clientId=${id}`)) as unknown[])[0], 'id') as string}`;
    const untilReasons = (...wanted: readonly string[]) =>
      eventually(async () => {
        const { status } = await bed.client.get(kinds.agentRuntime, { namespace: byRepair, name: 'agent' });
        const reasons = ['ClientRegistered', 'TokensReady'].map((type) => conditionOf(status, type)?.reason);
        assert.deepEqual(reasons, wanted);
      });
    await configure(byRepair, { identity, ...toTool });
    await deploy(byRepair);
    await claimsAtTool(byRepair);
    // Each wait ends long before the operator's ten-minute check.
    await admin('DELETE', await path());
    await claimsAtTool(byRepair);
    await provider.admin.renewSecret(realm, id);
    await claimsAtTool(byRepair);

    const token = await provider.userToken();
    await admin('PUT', await path(), { clientId: id, enabled: false });
    await assert.rejects(claimsAt('tool', byRepair, token));
    await untilReasons('ClientDisabled', 'OAuthClientRefused');
    await admin('PUT', await path(), { clientId: id, enabled: true });
    await untilReasons('Registered', 'TokensChecked');
  });

  test('an agent that registers itself moves to the operator without a refused call, and only then is its secret rotated', async (t) => {
    const id = `${bySelf}/agent`;
    const call = async () => assert.equal((await claimsAt('plain', bySelf, await provider.userToken(id))).azp, id);
    const old = await untilInjected(bed, bySelf, 'agent');
    await untilSucceeds(call);
    assert.deepEqual([hasRegistrar(old), restartsOf(await untilInjected(bed, bySelf, 'agent'))], [true, 0]);
    const calls = constantCalls(t, call, 300);

    await serve(bed, printed, [bySecret, bySvid, bySelf, byRepair]);
    await untilRegistered(bySelf);
    const rotate = (value: string) =>
      bed.client.mergePatch(
        { kind: kinds.agentRuntime, namespace: bySelf, name: 'agent' },
        { metadata: { annotations: { [annotations.rotateClientSecret]: value } } },
      );
    await rotate('1');
    await untilRegistered(bySelf, new RegExp(`waits for pod ${old.metadata.name}`));
    await calls.assertNoneRefused();

    await configure(bySelf, { identity, ...toPlain });
    assert.equal(hasRegistrar(await untilInjected(bed, bySelf, 'agent', old)), false);
    await bed.client.remove({ kind: kinds.secret, namespace: bySelf, name: 'registrar' });
    await calls.assertNoneRefused();
    await calls.stop();

    // Each new value spares the wait for the operator's next look.
    await untilSucceeds(async () => {
      await rotate(String(Date.now()));
      const key = { namespace: bySelf, name: credentialsSecretName(bySelf, 'agent') };
      assert.ok((await bed.client.get(kinds.secret, key)).data?.[credentialFiles.nextSecret]);
    });
  });

  const agentsIn = async (namespace: string) =>
    (await bed.podsOf(namespace, 'agent')).map(({ metadata }) => metadata.name);

  /** After `change` there is a further pod, which is injected and ready, and checks tokens. */
  async function assertNewPodServes(namespace: string, token: string, change: () => Promise<unknown>) {
    const old = await agentsIn(namespace);
    await change();
    const { status } = await untilFound(async () => {
      const pods = await bed.podsOf(namespace, 'agent');
      return pods.find((each) => !old.includes(each.metadata.name) && isInjected(each) && isReady(each));
    });
    const ask = (path: string, bearer = '') => bed.ask('plain', `http://${status?.podIP}:8080${path}`, bearer);
    const answers = [await ask('/.well-known/agent-card.json'), await ask('/x'), await ask('/x', token)];
    assert.deepEqual(
      answers.map((answer) => answer.status),
      [200, 401, 200],
    );
    await untilRegistered(namespace);
  }

  /** The realm's keys were rotated by a test before. Each replica must follow, since any may hold the Lease. */
  const untilOperatorHasRotatedKeys = () =>
    untilSucceeds(async () => {
      for (const { metadata } of await bed.podsOf(install.namespace)) {
        if (!metadata.name?.startsWith(install.deployment)) continue;
        const log = await started().node.kubectl('logs', '-n', install.namespace, metadata.name);
        assert.equal(log.match(/"isNew":true/g)?.length, 2, `${metadata.name} has not fetched two key sets`);
      }
    });

  return () => {
    test('with Keycloak frozen, then gone, pods are added, deleted and rolled, and no call is lost', async (t) => {
      await untilOperatorHasRotatedKeys();
      const token = await provider.userToken();
      const url = `http://agent.${bySecret}.svc:8080/x`;
      await bed.untilServed('plain', url, token);
      const [name = ''] = await agentsIn(bySecret);
      const call = async () => assertEcho(await bed.ask('plain', url, token), '/x', token);
      const calls = constantCalls(t, call, 300);
      provider.freeze();
      const scaled = { kind: kinds.deployment, namespace: bySecret, name: 'agent' };
      await assertNewPodServes(bySecret, token, () => bed.client.mergePatch(scaled, { spec: { replicas: 2 } }));
      await provider.end();
      await assertNewPodServes(bySecret, token, () =>
        bed.client.remove({ kind: kinds.pod, namespace: bySecret, name }),
      );
      await Promise.all([
        assertNewPodServes(bySecret, token, () => bed.kubectl('rollout', 'restart', 'deployment/agent')),
        assertNewPodServes(bySvid, token, () => configure(bySvid, { ...svidConfig(), resources })),
      ]);
      await bed.kubectl('rollout', 'status', 'deployment/agent');
      await calls.assertNoneRefused();
      await calls.stop();
    });
  };
}
