// Installs the Kubernetes binaries from conda-forge if a conda client is on the PATH. This takes seconds, whereas
// building them takes minutes.
import { renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { type BinaryName, binaries, kubernetesVersion } from './binaries.ts';
import { condaClient, createEnvironment } from './conda-forge.ts';
import { type Report, timed } from './progress.ts';

const packages = ['kubernetes-server', 'kubernetes-node', 'kubernetes-client'].map(
  (name) => `${name}=${kubernetesVersion.slice(1)}`,
);

/** Returns true if a conda client is available. */
export async function canFetchKubernetes(): Promise<boolean> {
  return (await condaClient()) !== undefined;
}

/**
 * Installs the Kubernetes binaries into `dir`. Returns false if there is no conda client or conda-forge has no build
 * for this machine.
 */
export async function installPrebuiltKubernetes(dir: string, report: Report): Promise<boolean> {
  const client = await condaClient();
  if (client === undefined) return false;
  const environment = join(dir, 'conda-forge');
  try {
    await timed(report, `installing Kubernetes ${kubernetesVersion} from conda-forge`, () =>
      createEnvironment(client, environment, packages),
    );
    for (const name of kubernetesPrograms()) renameSync(join(environment, 'bin', name), join(dir, name));
    return true;
  } catch (error) {
    report(
      `  conda-forge gives no Kubernetes, so it is built: ${error instanceof Error ? error.message : String(error)}`,
    );
    return false;
  } finally {
    rmSync(environment, { recursive: true, force: true });
  }
}

function kubernetesPrograms(): readonly BinaryName[] {
  return binaries.filter(({ module }) => module === 'kubernetes').map(({ name }) => name);
}
