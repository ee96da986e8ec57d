/** The whole journey with a real Keycloak on a real kubelet: a user's token to the agent, the agent's call with a token made for the tool; by plain programs, and by the public SDKs. */

import assert from 'node:assert/strict';
import { before, test } from 'node:test';
import { TaskState } from '@a2a-js/sdk';
import { decodeJwt } from 'jose';
import { kinds } from '../../runtime/api/kinds.ts';
import type { ClientCredentials } from '../lab/keycloak/admin.ts';
import { ensureLabJaeger } from '../lab/lab-jaeger.ts';
import { restartsOf } from '../node-cluster/node-bed.ts';
import { eventually } from '../support/engine-bed.ts';
import { credentialsSecret, type Provider, providerUrl, realm } from '../support/identity-provider.ts';
import { applyAll } from '../support/operator-platform.ts';
import { untilSucceeds } from '../support/until.ts';
import { namespaceDefaults, putConfigMap, runtimeFor } from '../support/workload-objects.ts';
import { type Answer, bedIn, type SidecarBed, type SidecarNode } from './bed.ts';
import { deployment, service } from './objects.ts';
import { agent, tool } from './programs.ts';
import { bundleSdkPrograms, sdkCaller, sdkWorkloads } from './sdk/workloads.ts';
import { traceTests } from './traces.ts';

const namespace = 'team1';
const agentId = `${namespace}/agent`;
const plannerId = `${namespace}/planner`;
export const members = { agents: [agentId, plannerId], tools: ['tool', 'clock'] };
const nodePort = 30_080;
const plannerPort = 30_081;
const toTool = `/call?u=http://tool.${namespace}.svc:8080/t`;

const configuration = `
trace:
  sampling: { type: always }
identity:
  url: ${providerUrl}
  realm: ${realm}
tokenExchange:
  routes:
    - host: tool.${namespace}.svc
      audience: tool
      scopes: [tool-aud]
    - host: ledger.${namespace}.svc
      scopes: [tool-aud]
      noToken: client-credentials
    - host: clock.${namespace}.svc
      audience: clock
      scopes: [clock-aud]
    - host: agent.${namespace}.svc
      audience: ${agentId}
      scopes: [for-${namespace}-agent]
`;

/** Returns the declaration of its last tests, which disturb every other user of Keycloak. */
export function exchangeSuite(started: () => { readonly node: SidecarNode; readonly provider: Provider }): () => void {
  let bed: SidecarBed;
  let provider: Provider;
  let callAgent: ReturnType<typeof sdkCaller>;
  let pod: string | undefined;

  before(async () => {
    bed = await bedIn(started().node, namespace);
    await ensureLabJaeger(bed.name, () => {});
    await putConfigMap(bed.client, namespaceDefaults(namespace, configuration));
    const plannerUrl = `http://${bed.nodeAddress}:${plannerPort}/`;
    ({ provider } = started());
    await provider.admin.allowScope(realm, plannerId, `for-${namespace}-agent`);
    const sdk = await bundleSdkPrograms(bed.folder);
    callAgent = sdkCaller(bed, plannerUrl);
    const readinessProbe = { httpGet: { path: '/ready', port: 8080 } };
    const own = deployment({ namespace, name: 'agent', program: ['-e', agent], readinessProbe });
    await applyAll(bed.client, [
      deployment({ namespace, name: 'tool', program: ['-e', tool] }),
      service(namespace, 'tool'),
      service(namespace, 'tool', { name: 'ledger' }),
      own,
      service(namespace, 'agent', { nodePort }),
      runtimeFor(own),
      credentialsSecret(namespace, 'planner', provider.clientOf(plannerId)),
      ...sdkWorkloads(namespace, plannerUrl, sdk),
    ]);
    pod = (await bed.untilInjected('agent')).metadata.name;
  });

  /** Calls the agent by its node port. Waits while its Service is not there yet, or Keycloak is too slow for the sidecar. */
  function call(path: string, token?: string): Promise<Answer> {
    return untilSucceeds(async () => {
      const answer = await bed.ask('tool', `http://${bed.nodeAddress}:${nodePort}${path}`, token);
      assert.doesNotMatch(answer.body ?? assert.fail(answer.error), /keys_unavailable|idp_unavailable/);
      return answer;
    });
  }

  /** Waits until the planner and its tool have the keys, and the exchanged token, for this token. */
  const untilPlannerServes = (token: string) =>
    untilSucceeds(async () => {
      const last = (await callAgent(token)).at(-1);
      assert.equal(last?.state, TaskState.TASK_STATE_COMPLETED, JSON.stringify(last));
    });

  /** What the tool was sent when the agent called it for whoever has this token. */
  async function callTool(token: string): Promise<Answer> {
    const answer = await call(toTool, token);
    assert.equal(answer.status, 200, answer.body ?? '');
    return JSON.parse(answer.body ?? '') as Answer;
  }

  const claimsAtTool = async (token: string) => claimsSent(await callTool(token));

  /** Writes the agent's client, and has the kubelet look at the pod now instead of within a minute. */
  async function register(client: ClientCredentials): Promise<void> {
    await applyAll(bed.client, [credentialsSecret(namespace, 'agent', client)]);
    const at = { kind: kinds.pod, namespace, name: pod ?? '' };
    await bed.client.mergePatch(at, { metadata: { annotations: { 'test/secret': client.secret.slice(0, 4) } } });
  }

  test('until the agent is registered it says what is awaited, and from then on it serves', async () => {
    const token = await provider.userToken(agentId);
    const answer = await call('/x', token);
    assert.equal(answer.status, 503);
    assert.match(answer.body ?? '', /"error":"not_configured".*client id is not there/);
    await register(provider.clientOf(agentId));
    await eventually(async () => assert.equal((await call('/x', token)).status, 200));
  });

  test("the user's token reaches the agent, one for nobody and none do not", async () => {
    const token = await provider.userToken(agentId);
    const answer = await call('/x', token);
    assert.equal((JSON.parse(answer.body ?? '') as { authorization: string }).authorization, `Bearer ${token}`);
    const stray = await call('/x', await provider.userToken());
    assert.equal(stray.status, 401);
    assert.match(stray.body ?? '', /"error":"invalid_token".*get one for the audience.*team1\/agent/);
    assert.equal((await call('/x')).status, 401);
  });

  test("the tool sees a token for itself, by the agent, about the user, and not the user's", async () => {
    const token = await provider.userToken(agentId);
    await bed.untilServed('agent', `http://tool.${namespace}.svc:8080/t`, token);
    const { authorization } = sent(await callTool(token));
    assert.notEqual(authorization, `Bearer ${token}`);
    const { aud, azp, sub, iss } = await claimsAtTool(token);
    assert.deepEqual({ aud, azp, sub, iss }, { aud: 'tool', azp: agentId, sub: provider.userId, iss: issuer });
  });

  test('an agent and a tool of the public A2A and MCP SDKs work unchanged, and stream', async () => {
    await Promise.all([bed.untilInjected('planner'), bed.untilInjected('clock')]);
    const token = await provider.userToken(plannerId);
    await untilPlannerServes(token);
    // The tool holds its result until the last step has arrived here, so a proxy that buffers would never answer.
    await bed.untilServed('clock', 'http://127.0.0.1:8080/hold');
    const onText = async (text: string) => {
      if (text === 'step 3') await bed.untilServed('clock', 'http://127.0.0.1:8080/release');
    };
    const events = await callAgent(token, { onText });
    const texts = events.flatMap(({ text }) => (text === '' ? [] : [text]));
    const [artifact = ''] = texts.splice(3);
    assert.deepEqual(texts, ['step 1', 'step 2', 'step 3'], JSON.stringify(events));
    assert.equal(events.at(-1)?.state, TaskState.TASK_STATE_COMPLETED);
    const { aud, azp, sub } = JSON.parse(artifact) as Readonly<Record<string, unknown>>;
    assert.deepEqual({ aud, azp, sub }, { aud: 'clock', azp: plannerId, sub: provider.userId });
  });

  traceTests(() => ({ lab: bed.name, send: async (asked) => callAgent(await provider.userToken(plannerId), asked) }));

  test('without a token for it that agent is closed, but for its card', async () => {
    await assert.rejects(callAgent(undefined), { message: 'missing_token' });
    await assert.rejects(callAgent(await provider.userToken(agentId)), { message: 'invalid_token' });
    assert.equal((await bed.ask('agent', `http://clock.${namespace}.svc:8080/mcp`)).status, 401);
  });

  test("without a caller the agent's own token goes where a route says so, and nowhere else", async () => {
    const { azp, aud, sub } = claimsSent(await bed.untilServed('agent', `http://ledger.${namespace}.svc:8080/own`));
    assert.equal(azp, agentId);
    assert.ok([aud].flat().includes('tool'));
    assert.notEqual(sub, provider.userId);
    const answer = await bed.ask('agent', `http://tool.${namespace}.svc:8080/own`);
    assert.equal(answer.status, 401);
    assert.match(answer.body ?? '', /"error":"missing_token"/);
  });

  test('another secret in Keycloak is taken from the Secret, by the same pod', async () => {
    const renewed = await provider.admin.renewSecret(realm, agentId);
    const old = await callTool(await provider.userToken(agentId));
    assert.equal(old.status, 503);
    assert.match(old.body ?? '', /"error":"not_configured".*own credentials/);
    await register(renewed);
    await untilSucceeds(async () => claimsAtTool(await provider.userToken(agentId)));
    const same = await bed.untilInjected('agent');
    assert.deepEqual([same.metadata.name, restartsOf(same)], [pod, 0]);
  });

  return () => {
    test('after a rotation of the keys new tokens are good at once, old ones no more', async () => {
      const old = await provider.userToken(agentId);
      assert.equal((await call('/x', old)).status, 200);
      await provider.admin.rotateKeys(realm);
      const token = await provider.userToken(agentId);
      assert.equal((await call('/x', token)).status, 200);
      assert.equal((await call('/x', old)).status, 401);
      assert.equal((await claimsAtTool(token))['aud'], 'tool');
    });

    test('without Keycloak held keys and tokens serve, an exchange is 503; with it again all is as before', async () => {
      const [known, fresh] = [await provider.userToken(agentId), await provider.userToken(agentId)];
      const asked = await provider.userToken(plannerId);
      assert.equal((await callTool(known)).status, 200);
      // So that its pod, too, has the keys of after the rotation.
      await untilPlannerServes(await provider.userToken(plannerId));
      await provider.end();
      assert.equal((await call('/x', fresh)).status, 200);
      assert.equal((await callTool(known)).status, 200);
      const answer = await bed.ask('agent', `http://tool.${namespace}.svc:8080/t`, fresh);
      assert.equal(answer.status, 503);
      assert.match(answer.body ?? '', /"error":"idp_unavailable"/);
      assert.match(answer.retryAfter ?? '', /^[1-9]\d*$/);
      const last = (await callAgent(asked)).at(-1);
      assert.equal(last?.state, TaskState.TASK_STATE_FAILED);
      assert.match(last?.text ?? '', /idp_unavailable/);
      await provider.start();
      await eventually(async () => assert.equal((await callTool(fresh)).status, 200));
      assert.equal((await claimsAtTool(await provider.userToken(agentId)))['sub'], provider.userId);
    });
  };
}

const issuer = `${providerUrl}/realms/${realm}`;

function sent({ body }: Answer): { readonly authorization: string } {
  return JSON.parse(body ?? '') as { readonly authorization: string };
}

/** Claims of the token that the tool says it was sent. */
function claimsSent(answer: Answer): Readonly<Record<string, unknown>> {
  assert.equal(answer.status, 200, answer.body ?? '');
  return decodeJwt(sent(answer).authorization.replace('Bearer ', ''));
}
