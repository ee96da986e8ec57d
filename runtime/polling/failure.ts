/** Turns a failed request to a pod into a reason and a message for a condition. */

import type { FetchReason } from '../api/conditions.ts';
import { plainText } from '../encoding/plain-text.ts';
import type { FetchResult, PodEndpoint } from './types.ts';

/** `cause` completes a sentence whose subject is the URL. */
export interface FetchFailure {
  readonly reason: FetchReason;
  readonly cause: string;
}

/**
 * Returns a message such as `http://10.1.0.1:8081/.well-known/agent-card.json (pod weather-1, Service weather, port a2a
 * 80) answered 500`. It has at most 500 characters and no control characters. The query is omitted, because it may hold
 * a secret and changes with each login redirect.
 */
export function failureMessage(endpoint: PodEndpoint, path: string, cause: string): string {
  const { pod, via } = endpoint;
  const url = plainText(`http://${hostAndPort(endpoint)}${path.split('?', 1)[0]}`, 200);
  return plainText(`${url} (${plainText(`pod ${pod}, ${via}`, 200)}) ${cause}`, 500);
}

/** Formats an address and port for a URL, with brackets around an IPv6 address. */
export function hostAndPort({ address, port }: Pick<PodEndpoint, 'address' | 'port'>): string {
  return address.includes(':') ? `[${address}]:${port}` : `${address}:${port}`;
}

export function failed(endpoint: PodEndpoint, path: string, { reason, cause }: FetchFailure): FetchResult {
  return { kind: 'failed', reason, message: failureMessage(endpoint, path, cause) };
}

/** Adds to a failure's message how many other pods failed in the same poll. */
export function withOtherPods(result: FetchResult, count: number): FetchResult {
  if (result.kind !== 'failed' || count === 0) return result;
  const others = count === 1 ? 'another of its pods' : `${count} more of its pods`;
  return { ...result, message: `${result.message}; ${others} gave no card either` };
}

export function timedOut(ms: number): FetchFailure {
  return { reason: 'Timeout', cause: `gave no complete answer within ${ms / 1000} s` };
}

export const forbiddenAddress: FetchFailure = {
  reason: 'ConnectionFailed',
  cause: 'is not asked: the address cannot belong to a pod',
};

/** The failures by the code of Node's error. */
const causes: Readonly<Record<string, FetchFailure>> = Object.freeze({
  ECONNREFUSED: { reason: 'ConnectionFailed', cause: 'cannot be reached: the connection is refused' },
  EHOSTUNREACH: { reason: 'ConnectionFailed', cause: 'cannot be reached: there is no route to its address' },
  ENETUNREACH: { reason: 'ConnectionFailed', cause: 'cannot be reached: there is no route to its address' },
  ETIMEDOUT: { reason: 'Timeout', cause: 'cannot be reached: the connection is not answered' },
  ECONNRESET: { reason: 'ConnectionFailed', cause: 'closed the connection before its answer was complete' },
  EPIPE: { reason: 'ConnectionFailed', cause: 'closed the connection before its answer was complete' },
  Z_BUF_ERROR: { reason: 'ConnectionFailed', cause: 'ended its answer before the compressed body was complete' },
  INTERIM_OVERFLOW: { reason: 'TooLarge', cause: 'sends one interim answer (1xx) after the other' },
  HPE_HEADER_OVERFLOW: { reason: 'TooLarge', cause: 'sends headers of more than 16 KiB' },
  HPE_CHUNK_EXTENSIONS_OVERFLOW: { reason: 'TooLarge', cause: 'sends chunk extensions of more than 16 KiB' },
});

/** The failures by the prefix of the code, for the codes that `causes` does not list. */
const families: readonly (readonly [string, FetchFailure])[] = [
  [
    'HPE_',
    { reason: 'ConnectionFailed', cause: 'answers with something that is not HTTP; is its port for TLS or gRPC?' },
  ],
  ['Z_', { reason: 'NotJSON', cause: 'sends a body that is not compressed as its headers say' }],
];

/** Maps socket, HTTP parser and decompression errors by their code. */
export function networkFailure(error: unknown): FetchFailure {
  const code = error instanceof Error && 'code' in error ? String(error.code) : 'unknown error';
  const family = families.find(([prefix]) => code.startsWith(prefix))?.[1];
  return causes[code] ?? family ?? { reason: 'ConnectionFailed', cause: `cannot be asked (${code})` };
}
