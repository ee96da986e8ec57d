/** Describes the machine and how busy others kept it while the benchmark ran. */

import { availableParallelism, cpus, loadavg, release, totalmem } from 'node:os';
import { kubernetesVersion } from '../lab/binaries.ts';
import { hasMountNamespace } from './operator-process.ts';
import { machineCpuMs, ownCpuMs } from './process-usage.ts';

export interface MachineNotes {
  /** One fact a line. */
  lines(): readonly string[];
}

/** Begins to watch the machine. `lines` is asked when everything has ended. */
export function watchMachine(): MachineNotes {
  const [busy, load, at] = [machineCpuMs(), loadavg()[0] ?? 0, performance.now()];
  return {
    lines: () => {
      const lasted = performance.now() - at;
      const share = (machineCpuMs() - busy) / lasted;
      const foreign = Math.max(0, share - ownCpuMs() / lasted);
      const cores = availableParallelism();
      return [
        `${cores} cores of ${cpus()[0]?.model.trim() ?? 'unknown'}, ${(totalmem() / 1024 ** 3).toFixed(0)} GiB, Linux ${release()}`,
        `Node ${process.version}; Kubernetes ${kubernetesVersion}, with one API server and one etcd (without fsync). Everything runs on this machine, including the load generators.`,
        hasMountNamespace
          ? 'The operator runs in its own mount namespace and reads its ServiceAccount token from the same path as in a pod.'
          : 'The operator uses a kubeconfig, because this user may not mount file systems. The library that reads it adds about 70 MB that a pod does not need.',
        `The load average before the run was ${load.toFixed(1)}. On average, ${share.toFixed(1)} of ${cores} cores were busy during it, ${foreign.toFixed(1)} of them with other work${foreign < 0.1 ? '' : ', so times are longer than on a dedicated machine'}.`,
      ];
    },
  };
}
