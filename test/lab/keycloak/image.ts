// Makes an equivalent of Keycloak's official image from its distribution, and gives it to a lab's node under the official name.
import { existsSync, globSync, mkdirSync, mkdtempSync, realpathSync, rmSync, statSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { keycloakImage, keycloakVersion } from '../../../constructs/keycloak/props.ts';
import { cacheDir } from '../../../scripts/cache-dir.ts';
import { type ImageEntry, writeDockerArchive } from '../../../scripts/docker-archive.ts';
import { exclusively } from '../exclusive.ts';
import { LabError } from '../lab-error.ts';
import { loadImage } from '../load-image.ts';
import { ensureBusybox } from '../node/debian-program.ts';
import { type Report, reportToStderr, timed } from '../progress.ts';
import { runCommand } from '../run-command.ts';
import { unpackDistribution } from './distribution.ts';

/** Raise it when the image's content changes, so that cached archives are replaced. */
const revision = 1;
const home = 'opt/keycloak';
const javaHome = 'usr/lib/jvm/jre';

/** After this, pods of the lab can run the image that the prop `keycloak` names by default. */
export async function provideKeycloakImage(lab: string, report: Report = reportToStderr): Promise<void> {
  const archive = await ensureKeycloakImage(report);
  await timed(report, "loading Keycloak's image", () => loadImage(lab, archive));
}

/**
 * The path of the archive, which is made once. As in the official image, the server is not built yet, and belongs to
 * user 1000 and group 0. Java is this machine's, and the shell is busybox.
 */
export async function ensureKeycloakImage(report: Report): Promise<string> {
  const file = join(cacheDir(), 'keycloak-image', `keycloak-${keycloakVersion}-${revision}.tar`);
  const onWait = (): void => report("  waiting for another process that makes Keycloak's image");
  await exclusively(`archive ${file}`, onWait, async () => {
    if (existsSync(file)) return;
    mkdirSync(dirname(file), { recursive: true });
    const workDir = mkdtempSync(join(dirname(file), 'work-'));
    try {
      const distribution = await unpackDistribution(workDir, report);
      const busybox = await ensureBusybox(report);
      await timed(report, "making Keycloak's image", () => writeImage(file, distribution, busybox));
    } finally {
      rmSync(workDir, { recursive: true, force: true });
    }
  });
  return file;
}

async function writeImage(file: string, distribution: string, busybox: string): Promise<void> {
  const server = [{ path: home }, { path: `${home}/data` }, ...entriesOf(distribution, '**', home)];
  writeDockerArchive({
    file,
    tag: keycloakImage,
    base: [[...(await systemEntries(busybox)), ...(await javaEntries())]],
    entries: server.map((entry: ImageEntry) => ({ ...entry, mode: (entry.mode ?? 0o755) | 0o060, uid: 1000, gid: 0 })),
    config: {
      User: '1000',
      Entrypoint: [`/${home}/bin/kc.sh`],
      Env: [`PATH=/bin:/${javaHome}/bin`, 'KC_RUN_IN_CONTAINER=true'],
    },
  });
}

async function systemEntries(busybox: string): Promise<readonly ImageEntry[]> {
  const applets = (await runCommand(busybox, ['--list'])).trim().split('\n');
  return [
    { path: 'bin/busybox', mode: 0o755, source: busybox },
    ...applets.filter((name) => name !== 'busybox').map((name) => ({ path: `bin/${name}`, link: 'busybox' })),
    { path: 'tmp', mode: 0o1777 },
    { path: 'etc/passwd', content: `root:x:0:0::/:/bin/sh\nkeycloak:x:1000:0::/${home}:/sbin/nologin\n` },
    { path: 'etc/group', content: 'root:x:0:\n' },
  ];
}

/** The runtime of the `java` on the PATH, with the system's libraries that it loads. */
async function javaEntries(): Promise<readonly ImageEntry[]> {
  const settings = await runCommand('sh', ['-c', 'java -XshowSettings:properties -version 2>&1']);
  const installed = /^\s*java\.home = (.+)$/m.exec(settings)?.[1];
  if (installed === undefined) throw new LabError("Keycloak's image needs Java 17 or newer on the PATH.");
  const programs = globSync(['bin/java', 'lib/server/libjvm.so', 'lib/lib{java,jimage,net,nio,zip}.so'], {
    cwd: installed,
  });
  const needed = await runCommand('ldd', programs, { cwd: installed });
  const libraries = new Set([...needed.matchAll(/(\/\S+) \(0x/g)].map(([, library = '']) => library));
  return [
    ...entriesOf(installed, '{bin/java,lib/**,conf/**}', javaHome).filter(({ path }) => !path.endsWith('src.zip')),
    ...[...libraries]
      .filter((library) => !library.startsWith(installed))
      .map((library) => ({ path: library, mode: 0o755, source: realpathSync(library) })),
  ];
}

/** Links are replaced by what they lead to, and left out if they lead nowhere. */
function entriesOf(folder: string, pattern: string, target: string): readonly ImageEntry[] {
  return globSync(pattern, { cwd: folder }).flatMap((name): ImageEntry[] => {
    const [source, path] = [join(folder, name), join(target, name)];
    const stat = statSync(source, { throwIfNoEntry: false });
    if (stat === undefined) return [];
    return [stat.isDirectory() ? { path } : { path, source, mode: stat.mode & 0o100 ? 0o755 : 0o644 }];
  });
}
