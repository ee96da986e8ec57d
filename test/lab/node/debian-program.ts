// Fetches a program of Debian's without installing its package, which could displace the system's own or start a service.
import { cpSync, existsSync, mkdirSync, mkdtempSync, readdirSync, renameSync, rmSync } from 'node:fs';
import { basename, join } from 'node:path';
import { cacheDir } from '../../../scripts/cache-dir.ts';
import { LabError } from '../lab-error.ts';
import { type Report, timed } from '../progress.ts';
import { runCommand } from '../run-command.ts';
import { withApt } from './packages.ts';

interface DebianProgram {
  readonly debianPackage: string;
  /** The program's possible paths in the package. The first that exists is used. */
  readonly anyOf: readonly string[];
}

/** The path of a static busybox in the cache folder. */
export function ensureBusybox(report: Report): Promise<string> {
  return ensureProgram({ debianPackage: 'busybox-static', anyOf: ['bin/busybox', 'usr/bin/busybox'] }, report);
}

/** The path of the registry for images of the Docker project, `docker-registry`. */
export function ensureRegistry(report: Report): Promise<string> {
  return ensureProgram({ debianPackage: 'docker-registry', anyOf: ['usr/bin/docker-registry'] }, report);
}

/** The path of Prometheus or of its `promtool`. */
export function ensurePrometheus(program: 'prometheus' | 'promtool', report: Report): Promise<string> {
  return ensureProgram({ debianPackage: 'prometheus', anyOf: [`usr/bin/${program}`] }, report);
}

/** The path of libfaketime. A process that preloads it has another clock. */
export function ensureFaketime(report: Report): Promise<string> {
  const anyOf = ['x86_64', 'aarch64'].map((machine) => `usr/lib/${machine}-linux-gnu/faketime/libfaketimeMT.so.1`);
  return ensureProgram({ debianPackage: 'libfaketime', anyOf }, report);
}

async function ensureProgram({ debianPackage, anyOf }: DebianProgram, report: Report): Promise<string> {
  const name = basename(anyOf[0] ?? debianPackage);
  const path = join(cacheDir(), name, name);
  if (existsSync(path)) return path;
  await timed(report, `fetching ${debianPackage}`, async () => {
    mkdirSync(join(cacheDir(), name), { recursive: true });
    const workDir = mkdtempSync(join(cacheDir(), name, 'fetch-'));
    try {
      await download(workDir, debianPackage, report);
      const archive = readdirSync(workDir).find((file) => file.endsWith('.deb'));
      if (archive === undefined) throw new LabError(`apt-get download left no ${debianPackage} package`);
      await runCommand('dpkg-deb', ['-x', join(workDir, archive), join(workDir, 'content')]);
      const program = anyOf.find((file) => existsSync(join(workDir, 'content', file)));
      if (program === undefined) throw new LabError(`the package ${debianPackage} holds no ${name}`);
      cpSync(join(workDir, 'content', program), `${path}.partial`);
      renameSync(`${path}.partial`, path);
    } finally {
      rmSync(workDir, { recursive: true, force: true });
    }
  });
  return path;
}

// The package lists may be absent or name a release that is no longer served.
async function download(workDir: string, debianPackage: string, report: Report): Promise<void> {
  const parameters = ['download', '-q', debianPackage];
  try {
    await runCommand('apt-get', parameters, { cwd: workDir });
  } catch {
    await withApt(report, async () => {
      await runCommand('apt-get', ['update', '-q']);
      await runCommand('apt-get', parameters, { cwd: workDir });
    });
  }
}
