// The control planes of older Kubernetes releases, as conda-forge builds them.
import { existsSync, mkdirSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { cacheDir } from '../../scripts/cache-dir.ts';
import type { BinaryName } from './binaries.ts';
import type { BinaryPaths } from './build.ts';
import { condaClient, createEnvironment } from './conda-forge.ts';
import { exclusively } from './exclusive.ts';
import { LabError } from './lab-error.ts';
import { type Report, timed } from './progress.ts';

/** One of each supported minor release before the lab's own, oldest first. */
export const olderReleases = ['1.30.3', '1.31.4', '1.32.3', '1.33.4'] as const;

/**
 * The environment variable that selects the release for every control plane in a test run. Labs with a node always use
 * the lab's own release.
 */
export const releaseVariable = 'ROSSOCTL_TEST_KUBERNETES';

/** Returns a reason to skip the test if the Kubernetes under test is older than `sinceMinor`, and false otherwise. */
export function lacks(what: string, sinceMinor: number): string | false {
  const minor = Number(process.env[releaseVariable]?.split('.')[1] ?? Infinity);
  return minor < sinceMinor && `Kubernetes has ${what} from 1.${sinceMinor} on`;
}

const programs: readonly BinaryName[] = ['kube-apiserver', 'kube-controller-manager'];

/** Installs the release the first time. */
export async function ensureRelease(release: string, report: Report): Promise<BinaryPaths> {
  const dir = join(cacheDir(), `kubernetes-v${release}`);
  const paths = new Map(programs.map((name) => [name, join(dir, name)]));
  const onWait = (): void => report(`  waiting for another process that installs Kubernetes ${release}`);
  await exclusively(`build ${dir}`, onWait, async () => {
    if ([...paths.values()].every((path) => existsSync(path))) return;
    const client = await condaClient();
    if (client === undefined) throw new LabError(`Kubernetes ${release} needs micromamba, mamba or conda on the PATH.`);
    const environment = join(dir, 'conda-forge');
    rmSync(dir, { recursive: true, force: true });
    mkdirSync(dir, { recursive: true });
    await timed(report, `installing Kubernetes ${release} from conda-forge`, () =>
      createEnvironment(client, environment, [`kubernetes-server=${release}`]),
    );
    for (const [name, path] of paths) renameSync(join(environment, 'bin', name), path);
    rmSync(environment, { recursive: true, force: true });
  });
  return paths;
}
