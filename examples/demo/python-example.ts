/** `npm run example`: runs the application of examples/python on the lab, and calls it as two users. */

import path from 'node:path';
import { parseCommandLine } from '../../scripts/command-line.ts';
import { curlInside } from '../../test/lab/curl.ts';
import { labToken } from '../../test/lab/keycloak/lab-users.ts';
import { labKubeconfigPath, projectDir } from '../../test/lab/locations.ts';
import { ensureNeeds, secondsFor } from '../../test/lab/preparation.ts';
import { loadPythonImage } from '../../test/lab/python-image.ts';
import { isUp, readState } from '../../test/lab/state.ts';
import { canRunNode } from '../../test/lab/up.ts';
import { type Cluster, cli, connect, DemoFailure, labCommand, outputOf, runProgram, until } from './cluster.ts';
import type { Narration } from './narration.ts';
import { perform } from './stage.ts';

const usage = `usage: npm run example -- [--lab NAME]

Builds the Python application of examples/python, runs it on the lab, and shows that each user's identity reaches the tool.
It starts the lab and installs the platform if needed, and leaves everything running. Run it again after you change the code.
Needs root on Linux and Python 3.11 or newer, but no Docker. Exit code 1: something was not as expected.

  --lab NAME   name of the lab (default demo)
`;

const { lab } = parseCommandLine(usage, { lab: { type: 'string', default: 'demo' } });

const namespace = 'office';
const image = { folder: path.join(projectDir, 'examples/python'), tag: 'lab.local/office:dev' };
const enrolled = ['orchestrator', 'researcher', 'notes'];
const deployments = [...enrolled, 'model'].map((name) => `deployment/${name}`);
const orchestratorUrl = `http://orchestrator.${namespace}.svc:8080/`;
const clientId = (workload: string): string => `system:serviceaccount:${namespace}:${workload}`;

const question = 'What is in my notes?';
const request = JSON.stringify({
  jsonrpc: '2.0',
  id: 1,
  method: 'SendMessage',
  params: { message: { messageId: '1', role: 'ROLE_USER', parts: [{ text: question }] } },
});

const reportTo = (tell: Narration) => (line: string) => tell.say(line.trim());

async function hasPlatform(): Promise<boolean> {
  const state = readState(lab);
  if (state?.kind !== 'node' || !isUp(state)) return false;
  const operator = ['deployment/rossoctl-operator', '-n', 'rossoctl-system', '--ignore-not-found'];
  return (await outputOf('test/lab/main.ts', ['kubectl', '--name', lab, 'get', ...operator])) !== '';
}

async function ensurePlatform(tell: Narration): Promise<void> {
  if (!canRunNode()) {
    throw new DemoFailure('the lab needs root on Linux. For a cluster of your own, see examples/python/README.md');
  }
  const isThere = await hasPlatform();
  const needs = ['python', 'node', 'keycloak'] as const;
  tell.step('A one-node cluster with the platform and Keycloak', (await secondsFor(needs)) + (isThere ? 0 : 50));
  await ensureNeeds(needs, reportTo(tell));
  if (isThere) return tell.say(`The lab "${lab}" is up already.`);
  tell.say('$ npm run demo -- --only-platform');
  await outputOf('examples/demo/main.ts', ['--only-platform', '--lab', lab]);
}

async function deploy(cluster: Cluster, tell: Narration): Promise<void> {
  tell.step('One image for the four Python programs, built without Docker', 10);
  tell.say(`$ ${labCommand(lab, 'python-image')} examples/python ${image.tag}`);
  const isNewImage = await loadPythonImage(lab, image, reportTo(tell));

  tell.step('Two agents, a tool and a mock model  [examples/python/main.ts]', 25);
  tell.say(`$ node examples/python/main.ts | ${labCommand(lab, 'kubectl')} apply --server-side -f -`);
  const existing = await cluster.kubectl(['get', ...deployments, '-n', namespace, '--ignore-not-found', '-o', 'name']);
  const manifests = await outputOf('examples/python/main.ts', [image.tag], { report: reportTo(tell) });
  await cluster.kubectl(['apply', '--server-side', '--force-conflicts', '-f', '-'], manifests);
  if (isNewImage && existing !== '') {
    tell.say('The image has changed, so the running pods are replaced.');
    await cluster.kubectl(['rollout', 'restart', '-n', namespace, ...existing.trim().split('\n')]);
  }
  await untilRolledOut(cluster);
}

async function untilRolledOut(cluster: Cluster): Promise<void> {
  try {
    await cluster.kubectl(['rollout', 'status', ...deployments, '-n', namespace, '--timeout=5m']);
  } catch (cause) {
    const pods = await cluster.kubectl(['get', 'pods', '-n', namespace]);
    const logs = `${labCommand(lab, 'kubectl')} logs -n ${namespace} POD`;
    throw new DemoFailure(`the pods did not become ready:\n${pods}\nRead a pod's log with: ${logs}`, { cause });
  }
}

interface Reply {
  readonly status: number;
  readonly body: string;
}

/** Sends the question to the orchestrator, with curl on the cluster's network. */
async function send(token?: string): Promise<Reply> {
  const { program, parameters } = curlInside(lab);
  const credentials = token === undefined ? [] : ['-H', `Authorization: Bearer ${token}`];
  const call = [...credentials, '-H', 'A2A-Version: 1.0', '-H', 'Content-Type: application/json', '-d', request];
  const output = ['--silent', '--show-error', '--max-time', '90', '--write-out', '%{http_code}'];
  const { code, out, err } = await runProgram(program, [...parameters, ...output, ...call, orchestratorUrl]);
  if (code !== 0) throw new DemoFailure(`${orchestratorUrl} did not answer: ${err.trim()}`);
  return { status: Number(out.slice(-3)), body: out.slice(0, -3) };
}

/** Returns the orchestrator's answer. Throws unless it says that the tool was called for this user. */
async function ask(user: string, token: string): Promise<string> {
  const { status, body } = await send(token);
  const { result } = (status === 200 ? JSON.parse(body) : {}) as {
    readonly result?: { readonly message?: { readonly parts: readonly { readonly text?: string }[] } };
  };
  const answer = result?.message?.parts.map(({ text }) => text).join('') ?? '';
  if (answer.startsWith(`Notes of ${user}:`)) return answer;
  throw new DemoFailure(`${user} should have got their own notes, but got HTTP ${status} ${body}`);
}

async function showCalls(tell: Narration): Promise<void> {
  tell.step('The sidecar refuses a call without a token');
  const refusal = await until('the orchestrator to answer', () => send());
  tell.show(`HTTP ${refusal.status} ${refusal.body}`);
  if (refusal.status !== 401) throw new DemoFailure('a call without a token should have been refused with 401');

  tell.step('alice asks, and her identity reaches the tool: alice → orchestrator → researcher → notes');
  const tokenOf = (user: string) => labToken(lab, clientId('orchestrator'), reportTo(tell), { user });
  const tokens = { alice: await tokenOf('alice'), bob: await tokenOf('bob') };
  tell.say(`$ TOKEN=$(${labCommand(lab, 'token')} ${clientId('orchestrator')} --user alice)`);
  tell.say(
    `$ ${labCommand(lab, 'curl')} ${orchestratorUrl} -H "Authorization: Bearer $TOKEN" -H 'A2A-Version: 1.0' \\`,
  );
  tell.say(`    -H 'Content-Type: application/json' -d '${request}'`);
  // A Service may get its endpoints a moment after its pod is ready.
  tell.show(await until('the first answer', () => ask('alice', tokens.alice)));

  tell.step('alice and bob ask at the same time, three times each, and each gets only their own notes');
  const users = ['alice', 'bob', 'alice', 'bob', 'alice', 'bob'] as const;
  const answers = users.map(async (user) => `${user.padEnd(5)} ← ${await ask(user, tokens[user])}`);
  tell.show((await Promise.all(answers)).join('\n'));
}

async function showNextSteps(tell: Narration): Promise<void> {
  tell.step('Done. The application is still running');
  const status = `KUBECONFIG=${path.relative(process.cwd(), labKubeconfigPath(lab))} npx rossoctl status -n ${namespace}`;
  tell.say(`$ ${status}`);
  // Wait only for the example's workloads, because the namespace may also have one of the user's own agents.
  const waiting = ['status', ...enrolled, '-n', namespace, '--wait', '2m', '--kubeconfig', labKubeconfigPath(lab)];
  tell.show(await outputOf(cli, waiting));
  tell.say('the code, and how to add a Python agent of your own:  examples/python/README.md');
  tell.say('after you change the code:  npm run example');
  tell.say(`remove the cluster:  ${labCommand(lab, 'down')}`);
}

await perform({ name: 'example', steps: 7, isVerbose: true }, async (tell) => {
  await ensurePlatform(tell);
  const cluster = await connect(lab);
  try {
    await deploy(cluster, tell);
  } finally {
    await cluster.client.close();
  }
  await showCalls(tell);
  await showNextSteps(tell);
});
