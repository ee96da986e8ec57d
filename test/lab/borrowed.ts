// Runs another program, such as kubectl or pulumi, against a lab by replacing this process with it.
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import type { Borrowed } from './arguments.ts';
import { ensureBinaries, pathOf } from './build.ts';
import { noSuchLab } from './chosen-lab.ts';
import { curlInside } from './curl.ts';
import { prepareRealmArguments } from './keycloak/lab-access.ts';
import { LabError } from './lab-error.ts';
import { labDir, labKubeconfigPath, projectDir } from './locations.ts';
import { reportToStderr } from './progress.ts';
import { pulumiIn } from './pulumi/pulumi.ts';
import { existingLabs } from './state.ts';

interface Runnable {
  /** An absolute path. */
  readonly program: string;
  /** Arguments to insert before the caller's. */
  readonly before?: readonly string[];
  readonly environment: Readonly<Record<string, string>>;
}

const runnables: Readonly<Record<Borrowed, (lab: string) => Promise<Runnable>>> = {
  kubectl: async () => {
    const binaries = await ensureBinaries(['kubectl'], reportToStderr);
    return { program: pathOf(binaries, 'kubectl'), environment: {} };
  },
  // Pulumi's state is useless without the cluster, so it is kept in the lab's folder and deleted with it.
  pulumi: (lab) => pulumiIn(labDir(lab)),
  'prepare-realm': async (lab) => ({
    program: process.execPath,
    before: [join(projectDir, 'runtime/cli/run.ts'), ...(await prepareRealmArguments(lab, reportToStderr))],
    environment: {},
  }),
  curl: async (lab) => {
    const { program, parameters } = curlInside(lab);
    return { program: `/usr/bin/${program}`, before: parameters, environment: {} };
  },
};

/**
 * Replaces this process with the program (execve), so that output, signals and the exit code pass through unchanged.
 */
export async function becomeBorrowed(verb: Borrowed, lab: string, parameters: readonly string[]): Promise<never> {
  const kubeconfig = labKubeconfigPath(lab);
  if (!existsSync(kubeconfig)) throw new LabError(noSuchLab(lab, existingLabs(), verb));
  const { program, before = [], environment } = await runnables[verb](lab);
  // npm runs scripts in the project's folder, but file names are relative to the caller's folder.
  const callerDir = process.env['INIT_CWD'];
  if (callerDir) process.chdir(callerDir);
  if (process.execve === undefined) throw new LabError(`${verb} cannot be run on this platform`);
  return process.execve(program, [program, ...before, ...parameters], {
    ...process.env,
    ...environment,
    KUBECONFIG: kubeconfig,
  });
}
