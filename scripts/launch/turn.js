/** Lets one process at a time install. Each announces itself with a file, and goes ahead only if no other living process has one. */

import { mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';

/**
 * Runs `work` when it is this process's turn. `work` is given a function by which a child process keeps the turn, should this one be killed.
 * @param {string} folder
 * @param {(pid: number) => void} onWait Called once, with the process that has the turn.
 * @param {(shareWith: (pid: number) => void) => Promise<void>} work
 */
export async function inTurn(folder, onWait, work) {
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
      const other = livingIn(folder).find((name) => !own.includes(name));
      if (other === undefined) return await work(announce);
      withdraw();
      // At the first attempt the other may be giving way too.
      if (attempt === 1) onWait(Number.parseInt(other, 10));
      await sleep(100 + Math.random() * 300);
    }
  } finally {
    withdraw();
  }
}

/** The files of living processes. The others are removed. @param {string} folder */
function livingIn(folder) {
  const names = readdirSync(folder);
  const living = names.filter((name) => identityOf(Number.parseInt(name, 10)) === name);
  for (const name of names) if (!living.includes(name)) rmSync(path.join(folder, name), { force: true });
  return living;
}

/** Undefined if the process has ended. On Linux the start time tells it from a later process with the same id. @param {number} pid */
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
