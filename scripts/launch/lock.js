/**
 * A lock that lets only one process at a time install the dependencies. Each process creates a file named after itself,
 * and proceeds only if no other running process has one. Otherwise it removes its file and retries.
 */

import { mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';

/**
 * Runs `work` while holding the lock. `work` can call `shareWith` to add a child process to the lock, so that the lock
 * stays held if this process is killed while the child runs.
 * @param {string} folder
 * @param {(pid: number) => void} onWait Called once, with the process that holds the lock.
 * @param {(shareWith: (pid: number) => void) => Promise<void>} work
 */
export async function withLock(folder, onWait, work) {
  mkdirSync(folder, { recursive: true });
  /** @type {string[]} */
  const own = [];
  const announce = (/** @type {number} */ pid) => {
    const name = identityOf(pid);
    if (name === undefined) return;
    own.push(name);
    writeFileSync(path.join(folder, name), '');
  };
  const withdraw = () => {
    for (const name of own.splice(0)) rmSync(path.join(folder, name), { force: true });
  };
  try {
    for (let attempt = 0; ; attempt += 1) {
      announce(process.pid);
      const other = runningIn(folder).find((name) => !own.includes(name));
      if (other === undefined) return await work(announce);
      withdraw();
      // Report only on the second attempt. On the first, the other process may be backing off too.
      if (attempt === 1) onWait(Number.parseInt(other, 10));
      await sleep(100 + Math.random() * 300);
    }
  } finally {
    withdraw();
  }
}

/**
 * Returns the lock files of running processes, and removes the others.
 * @param {string} folder
 */
function runningIn(folder) {
  const names = readdirSync(folder);
  const living = names.filter((name) => identityOf(Number.parseInt(name, 10)) === name);
  for (const name of names) if (!living.includes(name)) rmSync(path.join(folder, name), { force: true });
  return living;
}

/**
 * Returns a unique name for a process, or undefined if it has ended. On Linux the name includes the start time, because
 * ids are reused.
 * @param {number} pid
 */
function identityOf(pid) {
  try {
    if (process.platform !== 'linux') return process.kill(pid, 0) ? String(pid) : undefined;
    const stat = readFileSync(`/proc/${pid}/stat`, 'utf8');
    // The fields after the program's name, which may contain spaces: the state comes first, and the start time twentieth.
    const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
    return fields[0] === 'Z' ? undefined : `${pid}-${fields[19]}`;
  } catch {
    return undefined;
  }
}
