// Makes sure the programs a node consists of are installed, through Debian's packages where there are some.
import { existsSync } from 'node:fs';
import { delimiter, dirname, join } from 'node:path';
// The launcher reads the same list. Each entry is a name on the PATH, or absolute paths of which one must exist.
import nodePrograms from '../../../scripts/launch/node-programs.json' with { type: 'json' };
import { exclusively } from '../exclusive.ts';
import { LabError } from '../lab-error.ts';
import { type Report, timed } from '../progress.ts';
import { runCommand } from '../run-command.ts';

/**
 * Installs the missing packages with apt-get, one process at a time. On systems other than Debian, it reports which
 * programs to install.
 */
export async function ensureNodePackages(report: Report): Promise<void> {
  if (!areNodePackagesInstalled()) await installPackages(missingPackages, report);
}

/** `missing` is called only once this process holds the apt lock. */
export async function installPackages(missing: () => readonly string[], report: Report): Promise<void> {
  await withApt(report, () => install(missing(), report));
}

/** Runs `use` under a lock, because `apt-get update` and `apt-get install` fail while another one is running. */
export function withApt<T>(report: Report, use: () => Promise<T>): Promise<T> {
  return exclusively('packages of a node', () => report('waiting for another process that installs packages'), use);
}

export function areNodePackagesInstalled(): boolean {
  return missingPackages().length === 0;
}

function missingPackages(): readonly string[] {
  return nodePrograms.filter(({ anyOf }) => !anyOf.some(isInstalled)).map(({ debianPackage }) => debianPackage);
}

async function install(packages: readonly string[], report: Report): Promise<void> {
  if (packages.length === 0) return;
  if (!isInstalled('apt-get')) {
    throw new LabError(
      `A node needs ${packages.join(', ')}, which are not installed. ` +
        'Install them, or start the lab with --control-plane-only.',
    );
  }
  await timed(report, `installing ${packages.join(' ')}`, async () => {
    await runCommand('apt-get', ['update', '-q']);
    await runCommand('apt-get', ['install', '-q', '-y', '--no-install-recommends', ...packages], {
      env: { DEBIAN_FRONTEND: 'noninteractive' },
    });
  });
}

/** The folder of the CNI plugins. */
export function findCniPluginDir(): string {
  const places = nodePrograms.flatMap(({ anyOf }) => anyOf).filter((file) => file.endsWith('/ptp'));
  const found = places.find(isInstalled);
  if (found === undefined) throw new LabError(`the CNI plugin ptp is at none of ${places.join(', ')}`);
  return dirname(found);
}

const isInstalled = (name: string): boolean => installedProgram(name) !== undefined;

/** The path of a program, which is looked up on the PATH unless it is absolute. */
export function installedProgram(name: string): string | undefined {
  const path = process.env['PATH'] ?? '';
  const folders = name.startsWith('/') ? [''] : [...path.split(delimiter), '/usr/sbin', '/sbin'];
  return folders.map((folder) => join(folder, name)).find((file) => existsSync(file));
}
