/** The demo's access to the cluster: runs kubectl and scripts of this checkout, and waits for states. */

import { spawn } from 'node:child_process';
import path from 'node:path';
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import { stringify } from 'yaml';
import { kinds } from '../../runtime/api/kinds.ts';
import type { Pod } from '../../runtime/api/kubernetes.ts';
import { annotations } from '../../runtime/api/names.ts';
import type { Client } from '../../runtime/engine/client/client.ts';
import { kubeconfigConnection } from '../../runtime/engine/client/kubeconfig.ts';
import { systemClock } from '../../runtime/process/clock.ts';
import { isReady } from '../../runtime/workload/pods.ts';
import { ensureBinaries, pathOf } from '../../test/lab/build.ts';
import { labKubeconfigPath } from '../../test/lab/locations.ts';
import { type Report, reportToStderr } from '../../test/lab/progress.ts';
import { existingLabs } from '../../test/lab/state.ts';
import { createBed } from '../../test/support/engine-bed.ts';

const root = path.resolve(import.meta.dirname, '../..');

/** The script that `npx rossoctl` runs. */
export const cli = 'bin/rossoctl.js';

/** How long the demo waits for anything. */
const timeoutSeconds = 180;
export const timeoutFlag = `--timeout=${timeoutSeconds}s`;

interface Output {
  readonly code: number;
  readonly out: string;
  readonly err: string;
}

interface RunOptions {
  readonly input?: string | undefined;
  /** Receives each line of standard error as it is written. */
  readonly report?: Report;
  /** The default is the checkout's folder. */
  readonly cwd?: string;
  /** Added to the variables of this process. */
  readonly env?: Readonly<Record<string, string>>;
}

/** Runs `node script …` of this checkout. Never throws for an exit code. */
export function runScript(script: string, args: readonly string[], options: RunOptions = {}): Promise<Output> {
  return runProgram(process.execPath, [path.join(root, script), ...args], options);
}

/** Runs a script of this checkout and returns its standard output. Throws `DemoFailure` if the script fails. */
export async function outputOf(script: string, args: readonly string[], options: RunOptions = {}): Promise<string> {
  const { code, out, err } = await runScript(script, args, options);
  if (code === 0) return out;
  const printed = `${out}${options.report === undefined ? err : ''}`.trimEnd();
  throw new DemoFailure(`node ${script} ${args.join(' ')} failed with exit code ${code}${printed && `:\n${printed}`}`);
}

/** Runs a program. Never throws for an exit code. */
export function runProgram(program: string, args: readonly string[], options: RunOptions = {}): Promise<Output> {
  return new Promise((resolve, reject) => {
    const child = spawn(program, args, { cwd: options.cwd ?? root, env: { ...process.env, ...options.env } });
    let out = '';
    let err = '';
    child.stdout.setEncoding('utf8').on('data', (text: string) => (out += text));
    child.stderr.setEncoding('utf8').on('data', (text: string) => (err += text));
    if (options.report !== undefined) createInterface(child.stderr).on('line', options.report);
    child.on('error', reject);
    child.on('close', (code) => resolve({ code: code ?? 1, out, err }));
    // A program may end without reading its input; its exit code says why.
    child.stdin.on('error', () => {}).end(options.input);
  });
}

/** A failure of the demo, with the command and its output. */
export class DemoFailure extends Error {}

export interface Cluster {
  /** Runs kubectl; throws `DemoFailure` when it fails. */
  kubectl(args: readonly string[], input?: string): Promise<string>;
  /** Runs kubectl and expects a refusal. Returns its message. */
  refused(args: readonly string[], input?: string): Promise<string>;
  /** An API client for the reads that the demo does not print. */
  readonly client: Client;
  /** Server-side apply of objects, under the field manager `demo`. */
  apply(objects: readonly unknown[]): Promise<string>;
}

export async function connect(lab: string): Promise<Cluster> {
  const kubeconfig = labKubeconfigPath(lab);
  const program = pathOf(await ensureBinaries(['kubectl'], reportToStderr), 'kubectl');
  const { client } = createBed(await kubeconfigConnection({ path: kubeconfig }, systemClock), { userAgent: 'demo' });
  const run = (args: readonly string[], input?: string) =>
    until(`kubectl ${args.slice(0, 3).join(' ')}`, async () => {
      const output = await runProgram(program, [`--kubeconfig=${kubeconfig}`, ...args], { input });
      // The operator is ready a moment before its Service has endpoints.
      if (output.code !== 0 && output.err.includes('failed calling webhook')) throw new Error(output.err);
      return output;
    });
  const kubectl = async (args: readonly string[], input?: string): Promise<string> => {
    const { code, out, err } = await run(args, input);
    if (code !== 0) throw new DemoFailure(`kubectl ${args.join(' ')} failed with exit code ${code}:\n${err || out}`);
    return out;
  };
  return {
    kubectl,
    refused: async (args, input) => {
      const { code, out, err } = await run(args, input);
      if (code === 0)
        throw new DemoFailure(`kubectl ${args.join(' ')} should have been refused, but succeeded:\n${out}`);
      return err.trim();
    },
    client,
    apply: (objects) =>
      kubectl(
        ['apply', '--server-side', '--field-manager=demo', '-f', '-'],
        objects.map((object) => stringify(object)).join('---\n'),
      ),
  };
}

/** A lab command as a user would type it. It names the lab only if there are several. */
export function labCommand(lab: string, verb: string): string {
  return `npm run -s lab -- ${verb}${existingLabs().length > 1 ? ` --name ${lab}` : ''}`;
}

export interface Workload {
  readonly namespace: string;
  readonly name: string;
}

/**
 * Waits until the workload has exactly one pod, which is ready and has or lacks the sidecar as `wanted` says. Returns
 * that pod.
 */
export function untilPod(
  { client }: Cluster,
  { namespace, name }: Workload,
  wanted: 'injected' | 'plain',
): Promise<Pod> {
  return until(`the ${wanted} pod of ${name}`, async () => {
    const { items } = await client.list(kinds.pod, { namespace, labels: `app.kubernetes.io/name=${name}` });
    const isInjected = ({ metadata }: Pod) => metadata.annotations?.[annotations.injected] !== undefined;
    // A terminating pod counts if it is plain, because it still answers without asking for a token.
    const [pod, ...more] = items.filter((each) => each.metadata.deletionTimestamp === undefined || !isInjected(each));
    if (pod === undefined || more.length > 0) return undefined;
    return isReady(pod) && isInjected(pod) === (wanted === 'injected') ? pod : undefined;
  });
}

/** Polls with back-off until `check` returns a value. Throws `DemoFailure` with the awaited state and the last error. */
export async function until<T>(what: string, check: () => Promise<T | undefined>): Promise<T> {
  const began = performance.now();
  for (;;) {
    let failure = '';
    try {
      const value = await check();
      if (value !== undefined) return value;
    } catch (error) {
      failure = `: ${String(error)}`;
    }
    const waitedMs = performance.now() - began;
    if (waitedMs > timeoutSeconds * 1000)
      throw new DemoFailure(`timed out after ${timeoutSeconds} s waiting for ${what}${failure}`);
    await sleep(Math.min(200 + waitedMs / 10, 2_000));
  }
}

/** Waits for both, even if one fails, so that nothing is still printing or starting servers when the failure is reported. */
export async function both<A, B>(first: Promise<A>, second: Promise<B>): Promise<[A, B]> {
  await Promise.allSettled([first, second]);
  return Promise.all([first, second]);
}

/** The pods and the latest warnings of the cluster, for the report of a failure. It never throws. */
export async function stateOf(cluster: Cluster): Promise<string> {
  const get = (...args: readonly string[]) =>
    cluster.kubectl(['get', ...args, '-A', '--request-timeout=10s']).catch(String);
  const warnings = await get('events', '--field-selector=type=Warning', '--sort-by=.lastTimestamp', '--no-headers');
  return [await get('pods'), ...warnings.trimEnd().split('\n').slice(-10)].join('\n');
}
