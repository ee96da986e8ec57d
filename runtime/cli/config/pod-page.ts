/** Fetches an HTTP page that a pod serves only on its loopback interface, such as the sidecar's `/settings`. */

import { get } from 'node:http';
import type { Duplex } from 'node:stream';
import { plainText } from '../../encoding/plain-text.ts';
import type { Connection } from '../../engine/client/kubeconfig.ts';
import { ApiError } from '../../engine/errors.ts';
import { sentenceOf } from '../../process/errors.ts';
import { CliError } from '../cli-error.ts';
import { forwardWithKubectl } from './kubectl-fallback.ts';
import { forwardPort, type PodPort } from './port-forward.ts';

export interface PodPage extends PodPort {
  readonly path: string;
  /** The pod's `spec.runtimeClassName`. */
  readonly runtimeClass?: string | undefined;
  /** The flags that make kubectl use the same cluster, in case it is needed as a fallback. */
  readonly kubectlFlags: readonly string[];
}

/** The limit on a page's length. It is twice the largest document that the operator sends to a sidecar. */
const maxLength = 2 * 1024 * 1024;

/** Returns the text of the page. Throws `CliError` with the message of the API server, the node or the pod. */
export async function fetchPodPage(connection: Connection, page: PodPage, timeoutMs = 30_000): Promise<string> {
  const timeout = AbortSignal.timeout(timeoutMs);
  const finished = new AbortController();
  const signal = AbortSignal.any([timeout, finished.signal]);
  try {
    return await fetchText(await openStream(connection, page, signal), page, signal);
  } catch (error) {
    const cause = timeout.aborted ? `no response within ${timeoutMs / 1000} s` : plainText(messageOf(error), 600);
    const { namespace, pod, port } = page;
    throw new CliError(`cannot reach port ${port} of pod ${namespace}/${pod}: ${cause}${advice(error, page)}`);
  } finally {
    finished.abort();
  }
}

async function openStream(connection: Connection, page: PodPage, signal: AbortSignal): Promise<Duplex> {
  try {
    return await forwardPort(connection, page, signal);
  } catch (error) {
    const isForbidden = error instanceof ApiError && error.status === 403;
    const stream = isForbidden ? await forwardWithKubectl(page.kubectlFlags, page, signal) : undefined;
    if (stream === undefined) throw error;
    return stream;
  }
}

/** The WebSocket client rejects with an event that wraps the error. */
function messageOf(error: unknown): string {
  return sentenceOf(error instanceof Object && 'error' in error ? error.error : error);
}

function advice(error: unknown, { runtimeClass }: PodPage): string {
  if (error instanceof ApiError)
    return error.status === 403 ? '. You need the permissions get and create on pods/portforward' : '';
  if (runtimeClass === undefined) return '';
  // The node connects from the pod's network namespace, but a sandbox has a network stack of its own.
  return `. The likely cause is its runtime class ${runtimeClass}: port forwarding does not reach into a sandbox such as gVisor or Kata. To see whether the pod has the current settings, run rossoctl proxy-status`;
}

function fetchText(stream: Duplex, { port, path }: PodPage, signal: AbortSignal): Promise<string> {
  return new Promise((resolve, reject) => {
    if (stream.errored !== null) throw stream.errored;
    const request = get({ host: '127.0.0.1', port, path, signal, createConnection: () => stream }, (response) => {
      let text = '';
      response.setEncoding('utf8').on('error', reject);
      response.on('data', (part: string) => {
        text += part;
        if (text.length > maxLength) request.destroy(new Error(`the response for ${path} is too long`));
      });
      response.on('end', () =>
        response.statusCode === 200 ? resolve(text) : reject(new Error(`${path} returned ${response.statusCode}`)),
      );
    }).on('error', reject);
  });
}
