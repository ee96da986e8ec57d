/** Finds the processes of the lab's containers, and stops or restarts those of its control plane. */

import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import path from 'node:path';
import type { Pod } from '../../../runtime/api/kubernetes.ts';
import { endProcesses } from '../../lab/component.ts';
import { childOf, startInside } from '../../lab/node/namespaces.ts';
import { type ProcessIdentity, processIdentity, signalProcess } from '../../lab/process-identity.ts';
import { readState, writeState } from '../../lab/state.ts';

export interface ContainerProcess extends ProcessIdentity {
  readonly program: 'node' | 'envoy';
  readonly residentBytes: number;
}

/** A process can end at any moment. */
function procFile(pid: string | number, name: string): string {
  try {
    return readFileSync(`/proc/${pid}/${name}`, 'utf8');
  } catch {
    return '';
  }
}

/** The processes whose cgroup has the id of this container. */
export function processesOf({ status }: Pod, container: string): readonly ContainerProcess[] {
  const all = [...(status?.initContainerStatuses ?? []), ...(status?.containerStatuses ?? [])];
  const { containerID = '' } = (all.find(({ name }) => name === container) ?? {}) as { containerID?: string };
  const id = /[0-9a-f]{64}$/.exec(containerID)?.[0];
  if (id === undefined) return [];
  return readdirSync('/proc')
    .filter((pid) => /^\d+$/.test(pid) && procFile(pid, 'cgroup').includes(id))
    .flatMap((pid) => {
      const identity = processIdentity(Number(pid));
      const kiB = /^VmRSS:\s+(\d+)/m.exec(procFile(pid, 'status'))?.[1];
      if (identity === undefined || kiB === undefined) return [];
      const isEnvoy = path.basename(procFile(pid, 'cmdline').split('\0')[0] ?? '') === 'envoy';
      return { ...identity, program: isEnvoy ? 'envoy' : 'node', residentBytes: Number(kiB) * 1024 } as const;
    });
}

/** The kernel stops scheduling the processes. Returns what lets them go on. */
export function freeze(processes: readonly ProcessIdentity[]): () => void {
  for (const each of processes) signalProcess(each, 'SIGSTOP');
  return () => processes.forEach((each) => signalProcess(each, 'SIGCONT'));
}

function componentOf(lab: string, name: string) {
  const state = readState(lab);
  assert.ok(state?.kind === 'node' && state.init !== undefined);
  // The lab records the `nsenter` that runs it.
  const entered = state.processes.find(({ component }) => component === name);
  const running = entered && childOf(entered);
  assert.ok(entered !== undefined && running !== undefined, `the lab ${lab} has no ${name}`);
  return { init: state.init, entered, running };
}

export function freezeComponent(lab: string, name: string): () => void {
  const { entered, running } = componentOf(lab, name);
  return freeze([running, entered]);
}

/** Kills it, and returns what starts it again with the same command line. */
export async function killComponent(lab: string, name: string): Promise<() => void> {
  const { init, entered, running } = componentOf(lab, name);
  const [program = '', ...parameters] = procFile(running.pid, 'cmdline').split('\0').slice(0, -1);
  await endProcesses([running], 0);
  return () => {
    const started = startInside({ init }, { component: name, program, parameters, logPath: entered.logPath });
    const state = readState(lab);
    assert.ok(state?.kind === 'node');
    writeState({ ...state, processes: state.processes.map((each) => (each.component === name ? started : each)) });
  };
}
