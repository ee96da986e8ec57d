/** Fetches a page that a pod serves on its loopback address, through a `kubectl port-forward` of its own. */

import { type ChildProcessByStdio, spawn } from 'node:child_process';
import { get } from 'node:http';
import type { Readable } from 'node:stream';
import { plainText } from '../../encoding/plain-text.ts';
import { type Arguments, valueOf } from '../arguments.ts';
import { CliError } from '../cli-error.ts';
import { clusterFlags } from '../cluster/flags.ts';

export interface PodPage {
  readonly namespace: string;
  readonly pod: string;
  readonly port: number;
  readonly path: string;
  /** The pod's `spec.runtimeClassName`. */
  readonly runtimeClass?: string | undefined;
}

const timeoutMs = 30_000;
/** Twice the largest document of the stream. */
const mostBytes = 2 * 1024 * 1024;

/** Throws `CliError` with what kubectl or the pod said. */
export async function fetchThroughKubectl(given: Arguments, page: PodPage): Promise<string> {
  const { namespace, pod, port, path } = page;
  const cluster = clusterFlags.flatMap(({ name }) => {
    const value = valueOf(given, name);
    return value === undefined ? [] : [`--${name}=${value}`];
  });
  const forward = ['port-forward', `--namespace=${namespace}`, '--address=127.0.0.1', `pod/${pod}`, `:${port}`];
  const kubectl = spawn('kubectl', [...cluster, ...forward], { stdio: ['inherit', 'pipe', 'pipe'] });
  let said = '';
  kubectl.stderr.setEncoding('utf8').on('data', (text: string) => (said += text));
  const signal = AbortSignal.timeout(timeoutMs);
  try {
    return await fetchText(await localPort(kubectl, signal), path, signal);
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException;
    if (code === 'ENOENT')
      throw new CliError('kubectl is not on the PATH; the pod is asked through kubectl port-forward');
    const why = signal.aborted ? `no answer within ${timeoutMs / 1000} s` : message;
    throw new CliError(
      `port ${port} of pod ${namespace}/${pod} cannot be asked: ${plainText(said, 600) || why}${sandboxNote(page)}`,
    );
  } finally {
    kubectl.kill();
  }
}

/** Port forwarding connects in the network namespace on the node, and a sandbox has a network stack of its own. */
function sandboxNote({ runtimeClass }: PodPage): string {
  if (runtimeClass === undefined) return '';
  return `. The likely cause is its runtime class ${runtimeClass}: kubectl port-forward does not reach into a sandbox such as gVisor or Kata. To see whether the pod has the current settings: rossoctl proxy-status`;
}

/** kubectl picks a free port and prints `Forwarding from 127.0.0.1:41234 -> 9901`. */
function localPort(kubectl: ChildProcessByStdio<null, Readable, Readable>, signal: AbortSignal): Promise<number> {
  return new Promise((resolve, reject) => {
    let printed = '';
    kubectl.stdout.setEncoding('utf8').on('data', (text: string) => {
      printed += text;
      const port = /^Forwarding from 127\.0\.0\.1:(\d+) /m.exec(printed)?.[1];
      if (port !== undefined) resolve(Number(port));
    });
    kubectl.on('error', reject).on('close', () => reject(new Error('kubectl port-forward has ended')));
    signal.addEventListener('abort', () => reject(new Error('timeout')));
  });
}

function fetchText(port: number, path: string, signal: AbortSignal): Promise<string> {
  return new Promise((resolve, reject) => {
    const request = get({ host: '127.0.0.1', port, path, signal, agent: false }, (response) => {
      let text = '';
      response.setEncoding('utf8').on('error', reject);
      response.on('data', (part: string) => {
        text += part;
        if (text.length > mostBytes) request.destroy(new Error(`${path} is too long`));
      });
      response.on('end', () =>
        response.statusCode === 200 ? resolve(text) : reject(new Error(`${path} answers ${response.statusCode}`)),
      );
    }).on('error', reject);
  });
}
