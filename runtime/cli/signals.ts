/** Lets a command delete the pods that it has created before Ctrl-C ends the process. */

const signals = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const;

/**
 * Runs `work`, and aborts it on a signal. The signal ends the process only after `work` has settled. A repeated signal
 * changes nothing, because Ctrl-C arrives twice under `npx`.
 */
export async function withCleanupOnSignal<T>(work: (signal: AbortSignal) => Promise<T>): Promise<T> {
  const interrupted = new AbortController();
  const interrupt = (signal: NodeJS.Signals): void => interrupted.abort(signal);
  for (const signal of signals) process.on(signal, interrupt);
  try {
    return await work(interrupted.signal);
  } finally {
    for (const signal of signals) process.off(signal, interrupt);
    if (interrupted.signal.aborted) process.kill(process.pid, String(interrupted.signal.reason));
  }
}
