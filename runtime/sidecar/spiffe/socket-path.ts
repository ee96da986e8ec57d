/**
 * Parses `SPIFFE_ENDPOINT_SOCKET`, the address of the Workload API's Unix socket (SPIFFE Workload Endpoint, section 4).
 */

import { plainText } from '../../encoding/plain-text.ts';

/** The kernel's limit on the length of a socket path. */
const maxBytes = 107;
const grammar = /^unix:(?:\/\/)?(\/[^/?#\0][^?#\0]*)$/;

/**
 * Returns the path in `unix:///path` or `unix:/path`, or a message that says how to correct the variable. Never throws.
 */
export function workloadApiSocket(text: string): { readonly path: string } | { readonly problem: string } {
  const path = grammar.exec(text)?.[1];
  if (path === undefined) return { problem: `SPIFFE_ENDPOINT_SOCKET ${problemOf(text)}` };
  const bytes = Buffer.byteLength(path);
  if (bytes <= maxBytes) return { path };
  return {
    problem: `SPIFFE_ENDPOINT_SOCKET names a path of ${bytes} bytes; a socket path may have at most ${maxBytes}`,
  };
}

/** The names that SPIRE's Helm chart gives the socket. Our default, `agent.sock`, is not among them. */
const chartNames = ['spire-agent.sock', 'api.sock', 'socket'];

/**
 * Returns the paths to try, in order. If the socket has our default name, the chart's names in the same folder are
 * tried too.
 */
export function socketCandidates(path: string): readonly string[] {
  const folder = /^(.*\/)agent\.sock$/.exec(path)?.[1];
  return folder === undefined ? [path] : [path, ...chartNames.map((name) => `${folder}${name}`)];
}

function problemOf(text: string): string {
  const shown = JSON.stringify(plainText(text, 200));
  if (text === '') return 'is empty; it names the Unix socket of the SPIRE agent, such as unix:///run/spire/agent.sock';
  if (text.startsWith('/')) return `is the bare path ${shown}; write unix://${plainText(text, 200)}`;
  if (text.startsWith('tcp:')) {
    return `is the TCP address ${shown}; the SPIRE agent can identify a pod only over a Unix socket: write unix:///PATH`;
  }
  return `is ${shown}; it must be unix:///PATH, an absolute path without a host, a query and a fragment`;
}
