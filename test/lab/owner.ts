// A server that runs beside a cluster, such as Keycloak, is owned either by this process or by a lab. The owner
// determines where the server keeps its files and how long it runs.
import { mkdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { type Component, type ComponentCommand, endProcesses, startComponent } from './component.ts';
import { LabError } from './lab-error.ts';
import { labDir } from './locations.ts';
import { makeOwnedDir, sweepAbandonedDirs } from './owned-dir.ts';
import { isRunning, signalProcess } from './process-identity.ts';
import { type LabState, readState, writeState } from './state.ts';

export interface Owner {
  /** The folder for the server's files. It already exists. */
  readonly dir: string;
  readonly start: (command: Omit<ComponentCommand, 'endsWith'>) => Component;
  /** Cleans up after the server has stopped permanently. */
  readonly release: () => void;
}

/**
 * Makes this process the owner. The server is killed when this process exits for any reason, and its files are
 * temporary.
 */
export function thisProcess(name: string, tmpDir?: string): Owner {
  sweepAbandonedDirs(tmpDir);
  const dir = makeOwnedDir(name, tmpDir);
  return {
    dir,
    start: (command) => startComponent({ ...command, endsWith: 'parent' }),
    release: () => rmSync(dir, { recursive: true, force: true, maxRetries: 3 }),
  };
}

/** Makes a lab the owner. The server runs until `down`, and its files stay until then so that a restart finds them. */
export function theLab(lab: string, server: string): Owner {
  const dir = join(labDir(lab), server);
  mkdirSync(dir, { recursive: true, mode: 0o755 });
  return {
    dir,
    start: (command) => {
      const component = startComponent({ ...command, endsWith: 'itself' });
      const others = besideLab(lab).filter(isRunning);
      if (changeBeside(lab, [...others, component])) return component;
      signalProcess(component, 'SIGKILL');
      throw new LabError(`The lab "${lab}" was taken down.`);
    },
    release: () => void changeBeside(lab, besideLab(lab).filter(isRunning)),
  };
}

/** Returns the servers that run beside a lab and stop with it. */
export function besideLab(lab: string): readonly Component[] {
  return besideOf(readState(lab));
}

/** Like `besideLab`, for a state that has already been read. */
export function besideOf(state: LabState | undefined): readonly Component[] {
  return state === undefined || state.kind === 'context' ? [] : (state.beside ?? []);
}

/** Ends programs beside a lab by their names; their files stay. */
export async function endBeside(lab: string, components: readonly string[]): Promise<void> {
  const ending = besideLab(lab).filter(({ component }) => components.includes(component));
  await endProcesses(ending, 0);
  changeBeside(lab, besideLab(lab).filter(isRunning));
}

/** Records the servers in the lab's state. Returns false if the lab no longer exists. */
function changeBeside(lab: string, beside: readonly Component[]): boolean {
  const state = readState(lab);
  if (state === undefined || state.kind === 'context') return false;
  writeState({ ...state, beside });
  return true;
}
