/**
 * Forwards a port with kubectl, for users whose role allows only `create` on `pods/portforward`. A WebSocket begins with
 * a GET request and so also needs `get`, whereas kubectl can switch to the older protocol SPDY.
 */

import { spawn } from 'node:child_process';
import { connect, type Socket } from 'node:net';
import { errorCode } from '../../process/errors.ts';
import type { PodPort } from './port-forward.ts';

/**
 * Returns a connection to the pod's port, or undefined if kubectl is not installed. `flags` select the cluster. Aborting
 * `signal` ends kubectl. Rejects with kubectl's error output if it exits.
 */
export function forwardWithKubectl(
  flags: readonly string[],
  { namespace, pod, port }: PodPort,
  signal: AbortSignal,
): Promise<Socket | undefined> {
  const args = [...flags, 'port-forward', `--namespace=${namespace}`, '--address=127.0.0.1', `pod/${pod}`, `:${port}`];
  const kubectl = spawn('kubectl', args, { stdio: ['inherit', 'pipe', 'pipe'], signal });
  return new Promise((resolve, reject) => {
    let [output, errors] = ['', ''];
    kubectl.stderr.setEncoding('utf8').on('data', (text: string) => (errors += text));
    // kubectl picks a free local port and prints `Forwarding from 127.0.0.1:41234 -> 9901`.
    kubectl.stdout.setEncoding('utf8').on('data', function findPort(text: string) {
      output += text;
      const localPort = /^Forwarding from 127\.0\.0\.1:(\d+) /m.exec(output)?.[1];
      if (localPort === undefined) return;
      kubectl.stdout.off('data', findPort);
      resolve(connect(Number(localPort), '127.0.0.1'));
    });
    kubectl.on('error', (error) => (errorCode(error) === 'ENOENT' ? resolve(undefined) : reject(error)));
    kubectl.on('close', () => reject(new Error(errors || 'kubectl port-forward exited')));
  });
}
