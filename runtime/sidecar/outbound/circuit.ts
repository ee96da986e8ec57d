/**
 * A circuit breaker for token endpoints. After a failure, calls to that server fail at once for a while. Then one call
 * at a time is let through to test whether the server has recovered.
 */

/** The pause after the first failure. It doubles with each further failure, and the server can ask for a longer one. */
const baseMs = 1_000;
const capMs = 15_000;

/** Keeps state only for failing servers. `trialMs` is how long a test call may take before another is let through. */
export function createCircuit(trialMs: number) {
  const states = new Map<string, { readonly failures: number; readonly why: string; readonly openUntilMs: number }>();
  return {
    /**
     * Returns the last failure and the time to wait, if the circuit is open. If it returns undefined, make the call and
     * report the result with `succeeded` or `failed`.
     */
    refusal: (server: string, nowMs: number) => {
      const state = states.get(server);
      if (state === undefined) return undefined;
      if (nowMs < state.openUntilMs) return { why: state.why, waitMs: state.openUntilMs - nowMs };
      states.set(server, { ...state, openUntilMs: nowMs + trialMs });
      return undefined;
    },
    succeeded: (server: string) => void states.delete(server),
    failed: (server: string, nowMs: number, why: string, retryAfterSeconds = 0) => {
      const failures = states.get(server)?.failures ?? 0;
      const pauseMs = Math.max(Math.min(baseMs * 2 ** failures, capMs), retryAfterSeconds * 1000);
      states.set(server, { failures: failures + 1, why, openUntilMs: nowMs + pauseMs });
    },
  };
}
