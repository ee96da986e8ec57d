/** A newcomer's folder outside the checkout, with only the package installed, beside an empty cluster that pulls from a real registry. */

import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, readFileSync, symlinkSync } from 'node:fs';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { kinds } from '../../../runtime/api/kinds.ts';
import { curlInside } from '../../lab/curl.ts';
import { provideKeycloakImage } from '../../lab/keycloak/image.ts';
import { projectDir } from '../../lab/locations.ts';
import { reportToStderr } from '../../lab/progress.ts';
import { ensureLabRegistry } from '../../lab/registry.ts';
import { runCommand } from '../../lab/run-command.ts';
import { type LabNode, setUp, startEmptyNode } from '../../node-cluster/node-bed.ts';

const readme = readFileSync(path.join(projectDir, 'README.md'), 'utf8');
const [init = '', pulumiUp = '', call = ''] = (/```\n([^]*?)```/.exec(readme)?.[1] ?? '')
  .split('\n')
  .map((line) => line.replace(/ +#.*/, ''));
const withoutPulumi = /the second line is `(.+?)`/.exec(readme)?.[1] ?? '';

/** The commands with which the README opens. */
export const commands = { init, pulumiUp, call, withoutPulumi };

export type Newcomer = Awaited<ReturnType<typeof startNewcomer>>;

/** `source` is what the newcomer gives to `npm install`. The cluster has no storage class yet. */
export async function startNewcomer(source: string) {
  return setUp(await startEmptyNode(), async (node) => {
    const registry = await ensureLabRegistry(node.name, reportToStderr);
    await provideKeycloakImage(node.name);
    const [dir, bin] = [path.join(node.folder, 'shop'), path.join(node.folder, 'bin')];
    for (const folder of [dir, bin]) mkdirSync(folder);
    symlinkSync(node.kubectlPath, path.join(bin, 'kubectl'));
    symlinkSync(process.execPath, path.join(bin, 'node'));
    const outside = (process.env['PATH'] ?? '').split(path.delimiter).filter((each) => !each.startsWith(projectDir));
    const inherited = Object.entries(process.env).filter(
      ([name]) => !/^(npm_(?!config_registry)|NODE_TEST|INIT_CWD)/.test(name),
    );
    const env: Record<string, string | undefined> = {
      ...Object.fromEntries(inherited),
      ...registry.env,
      KUBECONFIG: node.kubeconfig,
      // kubectl would remember the kinds of an earlier lab at the same address.
      KUBECACHEDIR: path.join(node.folder, 'kubectl-cache'),
      PATH: [bin, ...outside].join(path.delimiter),
      npm_config_update_notifier: 'false',
    };
    const attempt = (line: string) => shell(line.replace('registry.example', registry.address), dir, env);
    const run = async (line: string) => {
      const result = await attempt(line);
      if (result.code !== 0) assert.fail(`${line} ended with ${result.code}:\n${result.all}\n${await stateOf(node)}`);
      return result;
    };
    await run(`npm init -y && npm install --no-audit --no-fund '${source}'`);
    return { node, env, registry: registry.address, attempt, run };
  });
}

async function shell(line: string, cwd: string, env: NodeJS.ProcessEnv) {
  const began = performance.now();
  const child = spawn('sh', ['-c', line], { cwd, env, stdio: ['ignore', 'pipe', 'pipe'], timeout: 1_200_000 });
  let [out, all] = ['', ''];
  child.stdout.setEncoding('utf8').on('data', (text: string) => {
    out += text;
    all += text;
  });
  child.stderr.setEncoding('utf8').on('data', (text: string) => (all += text));
  await once(child, 'close');
  const seconds = Math.round((performance.now() - began) / 1000);
  reportToStderr(`  ${seconds} s: ${line}${process.env['QUICKSTART_OUTPUT'] ? `\n${all}` : ''}`);
  return { code: child.exitCode, out, all, seconds };
}

async function stateOf({ kubectl }: LabNode): Promise<string> {
  const views = [
    ['get', 'pods,pvc,agentruntimes', '-A'],
    ['get', 'events', '-A', '--field-selector=type=Warning'],
    ['logs', '-n', 'rossoctl-system', 'deployment/rossoctl-operator', '--tail=40'],
  ];
  return (await Promise.all(views.map((words) => kubectl(...words).catch(String)))).join('\n');
}

/**
 * Calls the agent without a token, from inside the cluster, by its Service and by the address of each of its pods.
 * `stop` makes one more round, and returns the statuses in order. Calls that got no answer are left out.
 */
export function pollWithoutToken({ name, client }: LabNode) {
  const { program, parameters } = curlInside(name);
  const statuses: string[] = [];
  const round = async () => {
    const { items } = await client.list(kinds.pod, { namespace: 'agents' });
    const hosts = ['hello.agents.svc', ...items.flatMap(({ status }) => status?.podIP ?? [])];
    const calls = hosts.flatMap((host) => ['-o', '/dev/null', `http://${host}:8080/`]);
    // The last call always succeeds, so that curl's exit code does not hide the statuses of the others.
    const words = [
      '-s',
      '--noproxy',
      '*',
      '--connect-timeout',
      '2',
      '-w',
      '%{http_code} ',
      ...calls,
      'file:///dev/null',
    ];
    statuses.push(
      ...(await runCommand(program, [...parameters, ...words])).split(' ').filter((code) => Number(code) > 0),
    );
  };
  const stopping = new AbortController();
  const polling = (async () => {
    while (!stopping.signal.aborted) await Promise.all([round(), sleep(400)]);
    await round();
  })();
  // A failure surfaces in `stop`.
  polling.catch(() => {});
  return {
    stop: async (): Promise<readonly string[]> => {
      stopping.abort();
      await polling;
      return statuses;
    },
  };
}

/** What must hold after the three commands, whichever tool has deployed. */
export async function assertSoundInstall({ run, node, registry }: Newcomer): Promise<void> {
  const pods = [...(await node.podsOf('agents')), ...(await node.podsOf('rossoctl-system'))];
  const images = pods.flatMap(({ spec }) =>
    [...(spec.initContainers ?? []), ...spec.containers].map(({ image }) => image),
  );
  const ours = images.filter((image) => !image?.includes('/keycloak/keycloak:'));
  assert.deepEqual(
    [...new Set(ours.map((image) => String(image).replace(/@sha256:[0-9a-f]{64}$/, '@DIGEST')))].sort(),
    ['hello', 'rossoctl-sidecar', 'rossoctl'].map((name) => `${registry}/team/${name}@DIGEST`),
  );
  const status = await run('npx rossoctl status -n agents --wait 2m');
  assert.doesNotMatch(status.all, /^\s*!|warning/m);
  const { checks } = JSON.parse((await run('npx rossoctl doctor --wait 2m --json')).out);
  assert.deepEqual(
    checks.filter(({ result }: { result: string }) => result === 'warning' || result === 'failed'),
    [],
  );
}

/** Seconds from the creation of Keycloak's pod until it was ready. */
export async function keycloakStartSeconds({ podsOf }: LabNode): Promise<number> {
  const pod = (await podsOf('rossoctl-system')).find(({ metadata }) => metadata.name?.includes('keycloak'));
  const ready = pod?.status?.conditions?.find(({ type }) => type === 'Ready')?.lastTransitionTime;
  return (Date.parse(ready ?? '') - Date.parse(pod?.metadata.creationTimestamp ?? '')) / 1000;
}
