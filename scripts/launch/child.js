/** Runs a child process for the launcher. It forwards signals to the child and returns the child's exit code. */

import { spawn } from 'node:child_process';
import { constants } from 'node:os';

/** A failure whose message tells the user what to do. */
export class LaunchError extends Error {
  /** @param {string} message */
  constructor(message, exitCode = 1) {
    super(message);
    this.exitCode = exitCode;
  }
}

const signals = /** @type {const} */ (['SIGINT', 'SIGTERM', 'SIGHUP']);

/**
 * Resolves to the exit code as a shell reports it, which is 128 plus the number of a signal that ended the program.
 * @param {string} program
 * @param {readonly string[]} args
 * @param {import('node:child_process').SpawnOptions} options
 * @param {{ onStart?: (pid: number) => void, isKilledAtOnce?: boolean }} [how] `isKilledAtOnce`: any signal kills the program.
 * @returns {Promise<number>}
 */
export function runToEnd(program, args, options, { onStart, isKilledAtOnce = false } = {}) {
  const child = spawn(program, args, options);
  /** @type {(typeof signals)[number] | undefined} */
  let received;
  const pass = (/** @type {(typeof signals)[number]} */ signal) => {
    received = signal;
    child.kill(isKilledAtOnce ? 'SIGKILL' : signal);
  };
  for (const signal of signals) process.on(signal, pass);
  if (child.pid !== undefined) onStart?.(child.pid);
  return new Promise((resolve, reject) => {
    child.on('error', (error) => reject(new LaunchError(`${program} could not be started: ${error.message}`)));
    child.on('exit', (code, signal) =>
      resolve(signal === null ? (code ?? 1) : 128 + constants.signals[received ?? signal]),
    );
  }).finally(() => {
    for (const signal of signals) process.off(signal, pass);
  });
}
