/**
 * The part of the demo about calls. It calls an agent with no token, a wrong token and a valid token, and shows the
 * exchanged token that the agent's tool receives.
 */

import { conditionOf } from '../../runtime/api/conditions.ts';
import { kinds } from '../../runtime/api/kinds.ts';
import { curlInside } from '../../test/lab/curl.ts';
import { runCommand } from '../../test/lab/run-command.ts';
import { type Cluster, DemoFailure, labCommand, timeoutFlag, until, untilPod } from './cluster.ts';
import type { ExternalServers } from './external-servers.ts';
import type { Narration } from './narration.ts';
import { otherAudience } from './realm.ts';
import { agentId, namespace, toolId, workloads } from './team3.ts';

export interface CallScene {
  readonly cluster: Cluster;
  readonly tell: Narration;
  readonly external: ExternalServers;
  /** An image that contains Node, to run the agent and the tool. The demo uses the sidecar's image. */
  readonly nodeImage: string;
}

interface CallResponse {
  readonly status: number;
  readonly challenge: string | null;
  readonly body: string;
}

const address = `http://assistant.${namespace}.svc:8080`;

/** Makes one call with curl on the cluster's network. Undefined if the target is unreachable. */
async function call({ external }: CallScene, path: string, token?: string): Promise<CallResponse | undefined> {
  const credentials = token === undefined ? [] : ['-H', `Authorization: Bearer ${token}`];
  const { program, parameters } = curlInside(external.lab);
  const args = [...parameters, '--silent', '--include', '--max-time', '10', ...credentials, `${address}${path}`];
  const answer = await runCommand(program, args).catch(() => undefined);
  if (answer === undefined) return undefined;
  const end = answer.indexOf('\r\n\r\n');
  const head = answer.slice(0, end);
  return {
    status: Number(head.split(' ')[1]),
    challenge: /^www-authenticate: (.*?)\r?$/im.exec(head)?.[1] ?? null,
    body: answer.slice(end + 4),
  };
}

interface Expected {
  readonly path: string;
  /** The audience of the bearer token. By default no token is sent. */
  readonly audience?: string;
  readonly status: number;
  /** The expected body. */
  readonly says: RegExp;
}

/**
 * Makes a call and prints it as the commands that a person would type. Throws if the response is not the expected one.
 */
export async function show(scene: CallScene, { path, audience, status, says }: Expected): Promise<void> {
  const { tell, external } = scene;
  const token = audience === undefined ? undefined : await external.realm.userToken(audience);
  if (audience !== undefined) tell.say(`$ TOKEN=$(${labCommand(external.lab, 'token')} ${audience})`);
  const header = audience === undefined ? '' : ' -H "Authorization: Bearer $TOKEN"';
  tell.say(`$ ${labCommand(external.lab, 'curl')} -i${header} ${address}${path}`);
  const answer = await until(`an answer at ${path}`, async () => {
    const got = await call(scene, path, token);
    // Keycloak or the tool may not be reachable yet. A wrong decision about the token is not retried.
    if (got !== undefined && (got.status >= 500 || (got.status === status && !says.test(got.body)))) {
      throw new Error(`HTTP ${got.status} ${got.body}`);
    }
    return got;
  });
  const lines = [
    `HTTP ${answer.status}`,
    ...(answer.challenge === null ? [] : [`www-authenticate: ${answer.challenge}`]),
  ];
  tell.show([...lines, answer.body].join('\n'));
  if (answer.status !== status) {
    throw new DemoFailure(`${path} should have returned ${status} with a body that matches ${says}`);
  }
}

/** Needs the platform and Keycloak. Throws on any unexpected result. */
export async function showCalls(scene: CallScene): Promise<void> {
  await deploy(scene);
  scene.tell.step('No token, a token for another application, a token for this agent');
  await show(scene, { path: '/', status: 401, says: /missing_token.*Authorization: Bearer/ });
  await show(scene, { path: '/', audience: otherAudience, status: 401, says: /team3:assistant/ });
  await show(scene, { path: '/', audience: agentId, status: 200, says: /at your service/ });
  scene.tell.result('A valid token that was issued for another application is refused too (401).');
  await consent(scene);
  await exchange(scene);
  await noSecrets(scene);
}

async function deploy(scene: CallScene): Promise<void> {
  const { cluster, tell, external } = scene;
  tell.step('A new team deploys an assistant and its tool, and the operator registers an OAuth client for each');
  // The namespace of an earlier demo may still be terminating.
  await cluster.kubectl(['wait', '--for=delete', `namespace/${namespace}`, timeoutFlag]);
  const began = performance.now();
  tell.show(await cluster.apply(workloads(scene.nodeImage)));
  tell.show(await assistantCondition(cluster, 'ClientRegistered', 'True'));
  const token = await external.realm.userToken(agentId);
  // Until it is injected the agent accepts every call, so first wait for a call without a token to be refused.
  await until('the agent to refuse a call without a token, and to answer one with it', async () => {
    if ((await call(scene, '/'))?.status !== 401) return undefined;
    return (await call(scene, '/', token))?.status === 200 ? true : undefined;
  });
  const seconds = ((performance.now() - began) / 1000).toFixed(1);
  tell.say(`${seconds} s from kubectl apply to the first authenticated call`);
  tell.result(
    'The first protected call: an agent with no login code refuses a stranger (401) and answers alice (200).',
  );
  for (const name of ['assistant', 'tickets']) await untilPod(cluster, { namespace, name }, 'injected');
}

/** Waits until the condition has this status; returns it as one line. */
function assistantCondition({ client }: Cluster, type: string, wanted: 'True' | 'False'): Promise<string> {
  return until(`the assistant to be ${type}=${wanted}`, async () => {
    const { status } = await client.get(kinds.agentRuntime, { namespace, name: 'assistant' });
    const found = conditionOf(status, type);
    if (found?.status !== wanted) throw new Error(found?.message ?? 'it has no such condition');
    return `${type}  ${wanted}  ${found.reason}: ${found.message}`;
  });
}

async function consent(scene: CallScene): Promise<void> {
  const { cluster, tell } = scene;
  tell.step('The tool decides who gets tokens for it: nobody at first, then the assistant  [spec.identity.callers]');
  tell.show(await assistantCondition(cluster, 'AudiencesGranted', 'False'));
  await show(scene, {
    path: '/ask',
    audience: agentId,
    status: 200,
    says: /"status":503.*not_configured.*AudiencesGranted/,
  });
  const patch = JSON.stringify({ spec: { identity: { callers: ['./assistant'] } } });
  const command = ['patch', 'agentruntime', 'tickets', '-n', namespace, '--type=merge', '-p'];
  tell.say(`$ kubectl ${command.join(' ')} '${patch}'`);
  await cluster.kubectl([...command, patch]);
  tell.show(await assistantCondition(cluster, 'AudiencesGranted', 'True'));
  tell.result('The agent gets no token for its tool until the tool names it as a caller.');
}

async function exchange(scene: CallScene): Promise<void> {
  const { cluster, tell } = scene;
  tell.step(
    'The agent forwards the token to its tool, and the sidecar exchanges it: the audience is the tool, the client the agent, the subject alice',
  );
  const seen = new RegExp(`"for":"${toolId}","by":"${agentId}","about":"alice"`);
  await show(scene, { path: '/ask', audience: agentId, status: 200, says: seen });
  tell.say('The tool’s own log:');
  const asked = ['logs', '-n', namespace, '-l', 'app.kubernetes.io/name=tickets', '-c', 'agent', '--tail=1'];
  const printed = await until('the tool to log the token that it received', async () => {
    const lines = await cluster.kubectl(asked);
    return seen.test(lines) ? lines : undefined;
  });
  tell.show(printed);
  tell.result('The sidecar exchanges alice’s token, so the tool sees both who asks and which agent acts for her.');
}

async function noSecrets({ cluster, tell }: CallScene): Promise<void> {
  tell.step('No agent has a Secret: each logs in to Keycloak with its ServiceAccount token, and so does the operator');
  tell.say('$ kubectl get secrets -A');
  tell.show(await cluster.kubectl(['get', 'secrets', '-A']));
  const { items } = await cluster.client.list(kinds.secret, { namespace });
  if (items.length > 0) throw new DemoFailure(`namespace ${namespace} should have no Secret`);
  tell.result('No agent has a Secret: each logs in to Keycloak with its ServiceAccount token.');
}
