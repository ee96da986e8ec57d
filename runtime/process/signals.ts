/** Shuts the process down gracefully on a signal, and logs uncaught errors before exiting. */

import type { Log } from './types.ts';

export interface Shutdown {
  /** Whether a signal has started the shutdown. */
  readonly isStopping: boolean;
  /** Registers the graceful shutdown. Before this call, a signal exits immediately. */
  onShutdown(stop: () => Promise<void>): void;
}

/**
 * Handles SIGTERM, SIGINT and uncaught errors. Call it once, first: PID 1 of a container ignores signals that have no
 * handler. Exits with 0 on a signal, and with 1 after a failed shutdown or an uncaught error.
 */
export function handleSignals(log: Log): Shutdown {
  const failWith = (message: string) => (error: unknown) => {
    log.error(message, { error });
    process.exit(1);
  };
  process.on('uncaughtException', failWith('exiting after an uncaught error'));
  process.on('unhandledRejection', failWith('exiting after an uncaught error'));
  let stop: (() => Promise<void>) | undefined;
  let isStopping = false;
  const onSignal = (signal: string): void => {
    if (isStopping) return;
    isStopping = true;
    log.info('stopping', { signal });
    if (stop === undefined) process.exit(0);
    stop().then(() => process.exit(0), failWith('graceful shutdown failed'));
  };
  process.on('SIGTERM', onSignal);
  process.on('SIGINT', onSignal);
  return {
    get isStopping() {
      return isStopping;
    },
    onShutdown: (how) => {
      stop = how;
    },
  };
}
