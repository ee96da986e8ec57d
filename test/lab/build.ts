// Builds the lab's binaries once into the cache folder and returns where they are.
import { existsSync, mkdirSync, renameSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { cacheDir } from '../../scripts/cache-dir.ts';
import { type Binary, type BinaryName, binaries, buildFlags, cacheKey, hasC, moduleFiles } from './binaries.ts';
import { exclusively } from './exclusive.ts';
import { LabError } from './lab-error.ts';
import { installPrebuiltKubernetes } from './prebuilt-kubernetes.ts';
import { prepareSource } from './prepared-source.ts';
import { type Report, secondsSince } from './progress.ts';
import { runCommand, runGo } from './run-command.ts';

const reminderMs = 30_000;

/** Absolute paths of built binaries by name. */
export type BinaryPaths = ReadonlyMap<BinaryName, string>;

/**
 * Builds any of the named binaries that are missing, which takes minutes the first time. Only one process builds at a
 * time, and each binary gets its final name only when it is complete.
 */
export async function ensureBinaries(names: readonly BinaryName[], report: Report): Promise<BinaryPaths> {
  const goVersion = await readGoVersion();
  const paths = new Map<BinaryName, string>();
  for (const binary of binaries.filter(({ name }) => names.includes(name))) {
    const path = binaryPath(binary, goVersion);
    if (!existsSync(path)) await buildBinary(binary, path, report);
    paths.set(binary.name, path);
  }
  return paths;
}

/** Returns true if all of the named binaries are already built. */
export async function areBuilt(names: readonly BinaryName[]): Promise<boolean> {
  const goVersion = await readGoVersion();
  return binaries.filter(({ name }) => names.includes(name)).every((each) => existsSync(binaryPath(each, goVersion)));
}

/** The path of one binary among those that were ensured. */
export function pathOf(paths: BinaryPaths, name: BinaryName): string {
  const path = paths.get(name);
  if (path === undefined) throw new Error(`${name} was not asked for`);
  return path;
}

let goEnvironment: Promise<string> | undefined;

async function readGoVersion(): Promise<string> {
  try {
    goEnvironment ??= runCommand('go', ['env', 'GOVERSION', 'GOOS', 'GOARCH']);
    return (await goEnvironment).trim().split('\n').join(' ');
  } catch (cause) {
    throw new LabError('The lab builds Kubernetes from source and needs Go 1.26 or newer on the PATH.', { cause });
  }
}

function binaryPath(binary: Binary, goVersion: string): string {
  const key = cacheKey(moduleFiles(binary.module), goVersion, buildFlags(binary.module));
  return join(cacheDir(), `${binary.module}-${key}`, binary.name);
}

async function buildBinary(binary: Binary, path: string, report: Report): Promise<void> {
  const onWait = (): void => report(`  waiting for another process that builds the lab's ${binary.module}`);
  await exclusively(`build ${dirname(path)}`, onWait, async () => {
    if (existsSync(path)) return;
    mkdirSync(dirname(path), { recursive: true });
    if (binary.module === 'kubernetes' && (await installPrebuiltKubernetes(dirname(path), report))) return;
    const startMs = performance.now();
    report(`  building ${binary.name} …`);
    const reminder = setInterval(() => report(`  building ${binary.name} … ${secondsSince(startMs)}`), reminderMs);
    try {
      const sourceDir = await prepareSource(binary.module, join(dirname(path), 'source'));
      await runGo(['build', ...buildFlags(binary.module), '-o', `${path}.partial`, binary.package], {
        cwd: sourceDir,
        // The compiler spends less time collecting garbage when its heap may grow. It takes all cores, in a test run too.
        env: { CGO_ENABLED: hasC(binary.module) ? '1' : '0', GOGC: '400', GOMEMLIMIT: '2GiB', GOMAXPROCS: '' },
      });
    } finally {
      clearInterval(reminder);
    }
    renameSync(`${path}.partial`, path);
    report(`  built ${binary.name} in ${secondsSince(startMs)}`);
  });
}
