/** The options, progress reports and error messages that the waits for an agent and for Keycloak share. */

import type { ProviderCluster } from './connect.ts';

export interface WaitOptions {
  readonly cluster: ProviderCluster;
  readonly timeoutMs: number;
  /** Ends the wait, which then rejects with the signal's reason. */
  readonly signal: AbortSignal;
  /** Receives a progress line whenever the reason for waiting changes, and otherwise every 30 s. */
  readonly report: (line: string) => void;
}

/** The warnings if the wait succeeded, or the error message if it failed. */
export type WaitResult = { readonly warnings: readonly string[] } | { readonly failure: string };

const reminderMs = 30_000;
/** How long reads of the cluster may fail before the wait gives up. */
const outageMs = 30_000;

/** Creates a progress reporter for the wait for `label`. It keeps the last reason for the timeout message. */
export function progressOf(label: string, report: WaitOptions['report']) {
  const beganMs = Date.now();
  let last = { why: 'The cluster has not answered yet.', atMs: beganMs };
  return {
    notify: (why: string): void => {
      const atMs = Date.now();
      if (why === last.why && atMs - last.atMs < reminderMs) return;
      last = { why, atMs };
      report(`waiting for ${label} (${Math.round((atMs - beganMs) / 1000)} s): ${why}`);
    },
    timedOut: (timeoutMs: number): string =>
      `${label} is not ready after ${timeoutMs / 1000} s: ${last.why}\nIf it only needs more time, raise timeout.`,
  };
}

/** Whether a failed read should not be retried. `readMs` is the time of the last successful read. */
export function isPermanent(error: unknown, readMs: number): boolean {
  const isRefusal = error instanceof Error && 'status' in error && (error.status === 403 || error.status === 404);
  return isRefusal || Date.now() - readMs > outageMs;
}

export function unreadableResult(label: string, problem: string): WaitResult {
  const remedy = 'Correct that, or set await to false to deploy without waiting.';
  return { failure: `${label} was deployed, but its state cannot be read: ${problem}. ${remedy}` };
}
