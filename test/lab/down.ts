// Ends a lab: its processes, its links, its cgroups and its files.
import { existsSync, readdirSync, rmdirSync, rmSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { endProcesses } from './component.ts';
import { exclusively } from './exclusive.ts';
import { labDir, labKubeconfigPath } from './locations.ts';
import { removeCgroup } from './node/cgroups.ts';
import { disconnectNetwork } from './node/network.ts';
import { type Report, reportNothing } from './progress.ts';
import { type LabState, readState } from './state.ts';

/** Takes the lab down. Returns false if it did not exist. */
export async function down(name: string, report: Report = reportNothing): Promise<boolean> {
  const onWait = (): void => report(`Waiting for another command that changes the lab "${name}" …`);
  return exclusively(`lab ${labDir(name)}`, onWait, async () => {
    const existed = readState(name) !== undefined;
    if (existed) report(`Taking the lab "${name}" down:`);
    await endLab(name, { keepsLogs: false, report: existed ? report : reportNothing });
    return existed;
  });
}

interface Ending {
  readonly keepsLogs: boolean;
  /** Receives a line before each step. */
  readonly report?: Report;
}

/** Removes whatever is left of a lab. The caller must hold the lab's lock. */
export async function endLab(name: string, { keepsLogs, report = reportNothing }: Ending): Promise<void> {
  // Repeat until the state stops changing, because an interrupted start may still be launching processes.
  let ended: string | undefined;
  for (;;) {
    const state = readState(name);
    if (state === undefined || JSON.stringify(state) === ended) break;
    await endState(state, report);
    ended = JSON.stringify(state);
  }
  report('  removing its files …');
  removeFiles(name, keepsLogs);
}

async function endState(state: LabState, report: Report): Promise<void> {
  if (state.kind === 'context') return;
  // Processes are killed without a grace period, because their data is deleted anyway. In a node lab, killing the init
  // process makes the kernel kill all the others.
  const first = state.kind === 'node' && state.init !== undefined ? [state.init] : [];
  report('  ending its processes …');
  await endProcesses([...first, ...state.processes, ...(state.beside ?? [])], 0);
  if (state.kind === 'control-plane') return;
  report('  removing its network link and its cgroup …');
  await disconnectNetwork(state.linkName);
  await removeCgroup(state.cgroupRoot);
}

function removeFiles(name: string, keepsLogs: boolean): void {
  const dir = labDir(name);
  rmSync(labKubeconfigPath(name), { force: true });
  for (const entry of existsSync(dir) ? readdirSync(dir) : []) {
    if (!keepsLogs || entry !== 'log') rmSync(join(dir, entry), { recursive: true, force: true, maxRetries: 3 });
  }
  for (const folder of [dir, dirname(dir)]) {
    if (existsSync(folder) && readdirSync(folder).length === 0) rmdirSync(folder);
  }
}
