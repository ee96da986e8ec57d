/** What the waits for an agent and for Keycloak have in common: their options, their progress and their failures. */

import type { ProviderCluster } from './connect.ts';

export interface WaitOptions {
  readonly cluster: ProviderCluster;
  readonly timeoutMs: number;
  /** Ends the wait, which then rejects with the signal's reason. */
  readonly signal: AbortSignal;
  /** Receives what is awaited whenever that changes, and every half minute. */
  readonly report: (line: string) => void;
}

/** Either the warnings about something that serves, or the sentence that says why it does not. */
export type WaitResult = { readonly warnings: readonly string[] } | { readonly failure: string };

const reminderMs = 30_000;
/** For how long the cluster may be unreadable. */
const outageMs = 30_000;

/** Reports why `label` is not ready, and remembers the last reason for a timeout. */
export function progressOf(label: string, report: WaitOptions['report']) {
  const beganMs = Date.now();
  let last = { why: 'The cluster has not answered yet.', atMs: beganMs };
  return {
    tell: (why: string): void => {
      const atMs = Date.now();
      if (why === last.why && atMs - last.atMs < reminderMs) return;
      last = { why, atMs };
      report(`waiting for ${label} (${Math.round((atMs - beganMs) / 1000)} s): ${why}`);
    },
    timedOut: (timeoutMs: number): string =>
      `${label} is not ready after ${timeoutMs / 1000} s: ${last.why}\nIf it only needs more time, raise timeout.`,
  };
}

/** Whether it is pointless to read the cluster again. `readMs` is the time of the last success. */
export function isLasting(error: unknown, readMs: number): boolean {
  const isRefusal = error instanceof Error && 'status' in error && (error.status === 403 || error.status === 404);
  return isRefusal || Date.now() - readMs > outageMs;
}

export function unreadableResult(label: string, problem: string): WaitResult {
  const remedy = 'Correct that, or set await to false to deploy without waiting.';
  return { failure: `${label} was deployed, but its state cannot be read: ${problem}. ${remedy}` };
}
