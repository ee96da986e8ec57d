/** Builds the image of a Python program without a container engine, from this machine's Python and a requirements file. */

import { spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, readdirSync, readFileSync, statSync } from 'node:fs';
import path from 'node:path';
import { type ImageEntry, writeDockerArchive } from '../../scripts/docker-archive.ts';
import { LabError } from './lab-error.ts';
import { loadImage } from './load-image.ts';
import { labDir } from './locations.ts';
import { ensureBusybox } from './node/debian-program.ts';
import { nodeLab } from './outside-service.ts';
import { type Report, timed } from './progress.ts';
import { type PythonEnvironment, pythonWith } from './python.ts';
import { runCommand } from './run-command.ts';

export interface PythonImage {
  /** Holds the program and its requirements.txt. It becomes the image's working directory. */
  readonly folder: string;
  readonly tag: string;
}

/** Builds the image and loads it into the lab's node. Returns false if the node had exactly this image already. */
export async function loadPythonImage(lab: string, image: PythonImage, report: Report): Promise<boolean> {
  nodeLab(lab, 'an image');
  const file = path.join(labDir(lab), 'python-images', `${encodeURIComponent(image.tag)}.tar`);
  await writePythonImage(image, file, report);
  report(`  loading ${image.tag} …`);
  return timed(report, 'loaded the image', () => loadImage(lab, file));
}

/** The image has three layers, so a change of the program leaves the interpreter and the packages as they are. */
export async function writePythonImage({ folder, tag }: PythonImage, file: string, report: Report): Promise<void> {
  const requirements = path.join(folder, 'requirements.txt');
  if (!existsSync(requirements)) {
    throw new LabError(`There is no ${requirements}. List the program's packages there; the file may be empty.`);
  }
  const [environment, busybox] = await Promise.all([pythonWith(requirements, report), ensureBusybox(report)]);
  report(`  building ${tag} …`);
  await timed(report, 'built the image', async () => {
    const interpreter = await interpreterOf(environment);
    mkdirSync(path.dirname(file), { recursive: true });
    writeDockerArchive({
      file,
      tag,
      base: [
        [...interpreterEntries(interpreter), ...(await systemEntries(busybox))],
        environmentEntries(environment, interpreter),
      ],
      entries: filesIn(folder, isNoSource).map((each) => entryOf(each, path.join('/app', path.relative(folder, each)))),
      config: {
        Cmd: ['python', 'main.py'],
        Env: [`PATH=${venv}/bin:/bin`, 'HOME=/tmp', 'USER=agent', 'LANG=C.UTF-8', 'PYTHONUNBUFFERED=1'],
        User: '1000:1000',
        WorkingDir: '/app',
      },
    });
  });
}

/** Where the virtual environment is in the image. */
const venv = '/opt/venv';

interface Interpreter {
  readonly executable: string;
  readonly stdlib: string;
}

async function interpreterOf({ python }: PythonEnvironment): Promise<Interpreter> {
  const script = `import json, os, sys
print(json.dumps({"executable": os.path.realpath(sys.executable), "stdlib": os.path.realpath(os.path.dirname(os.__file__))}))`;
  return JSON.parse(await runCommand(python, ['-c', script])) as Interpreter;
}

/** Parts of the standard library's folder that no server needs. */
const unusedInStdlib = /^(site-packages|test|idlelib|tkinter|turtledemo|ensurepip|config-.*)$/;

/** The interpreter keeps the paths that it has on this machine, because they may be compiled into it. */
function interpreterEntries({ executable, stdlib }: Interpreter): readonly ImageEntry[] {
  const isUnused = (file: string) =>
    unusedInStdlib.test(path.relative(stdlib, file)) || /\.opt-\d\.pyc$|\/_tkinter\./.test(file);
  const files = [executable, ...filesIn(stdlib, isUnused)];
  return [...files, ...librariesOf([executable, ...files.filter(isLibrary)])].map((file) => entryOf(file));
}

/**
 * Returns the system files of the image: a shell for `kubectl exec`, a user account, the loader's library index, and
 * time zones.
 */
async function systemEntries(busybox: string): Promise<readonly ImageEntry[]> {
  const applets = (await runCommand(busybox, ['--list'])).trim().split('\n');
  const zones = existsSync('/usr/share/zoneinfo') ? filesIn('/usr/share/zoneinfo', isZoneCopy) : [];
  return [
    ...applets.map((name) => ({ path: `bin/${name}`, link: 'busybox' })),
    entryOf(busybox, 'bin/busybox'),
    ...[...zones, '/etc/ld.so.cache'].filter((file) => existsSync(file)).map((file) => entryOf(file)),
    { path: 'tmp', mode: 0o1777 },
    { path: 'etc/passwd', content: 'agent:x:1000:1000::/tmp:/bin/sh\n' },
  ];
}

const isZoneCopy = (file: string): boolean => /\/(posix|right)$/.test(file);

function environmentEntries({ python, packages }: PythonEnvironment, { executable }: Interpreter): ImageEntry[] {
  const root = path.resolve(python, '../..');
  const moved = (file: string) => path.join(venv, path.relative(root, file));
  const files = filesIn(packages, (file) => path.relative(packages, file) === 'pip');
  const commands = filesIn(path.dirname(python), (file) => /^(pip[\d.]*|activate.*)$/i.test(path.basename(file)));
  const commandEntry = (file: string): ImageEntry => {
    if (/^python[\d.]*$/.test(path.basename(file))) return { path: moved(file), link: executable };
    const content = readFileSync(file);
    if (content.toString('latin1', 0, 2) !== '#!') return entryOf(file, moved(file));
    // A command such as uvicorn names the environment's Python in its first line.
    return { path: moved(file), mode: 0o755, content: content.toString().replaceAll(root, venv) };
  };
  // Many packages bring their own libraries. Only those that they take from the system are added.
  const libraries = librariesOf(files.filter(isLibrary)).filter((file) => !file.startsWith(root));
  return [
    { path: `${venv}/pyvenv.cfg`, content: `home = ${path.dirname(executable)}\n` },
    ...commands.map(commandEntry),
    ...files.map((file) => entryOf(file, moved(file))),
    ...libraries.map((file) => entryOf(file)),
  ];
}

/** Dotfiles, which often hold secrets, and what tools have generated in the program's folder. */
function isNoSource(file: string): boolean {
  return /^(\..*|__pycache__|node_modules)$/.test(path.basename(file)) || existsSync(path.join(file, 'pyvenv.cfg'));
}

/** Every file below the folder. Symbolic links are followed, and those that lead nowhere are left out. */
function filesIn(folder: string, isSkipped: (file: string) => boolean): readonly string[] {
  return readdirSync(folder).flatMap((name) => {
    const file = path.join(folder, name);
    const stats = isSkipped(file) ? undefined : statSync(file, { throwIfNoEntry: false });
    if (stats?.isDirectory()) return filesIn(file, isSkipped);
    return stats?.isFile() ? [file] : [];
  });
}

const isLibrary = (file: string): boolean => /\.so(\.\d+)*$/.test(file);

/** The shared libraries that these files load. ldd fails for a file that is not dynamically linked, but still lists the others. */
function librariesOf(files: readonly string[]): readonly string[] {
  if (files.length === 0) return [];
  const { stdout, error } = spawnSync('ldd', files, { encoding: 'utf8', maxBuffer: 2 ** 28 });
  if (error !== undefined) throw new LabError(`ldd could not list Python's libraries: ${error.message}`);
  return [...new Set([...stdout.matchAll(/(\/\S+) \(0x/g)].map(([, file = '']) => path.normalize(file)))];
}

function entryOf(source: string, to: string = source): ImageEntry {
  if (source.endsWith('.pyc')) return { path: to, content: withZeroTime(readFileSync(source)) };
  return { path: to, source, mode: (statSync(source).mode & 0o100) === 0 ? 0o644 : 0o755 };
}

/**
 * A compiled module records the modification time of its source (PEP 552), and every file in the image has the time 0.
 * If the two differed, Python would compile all modules again at each start, which takes many seconds.
 */
function withZeroTime(compiled: Buffer): Buffer {
  const recordsTime = compiled.length >= 16 && compiled.readUInt32LE(4) === 0;
  if (recordsTime) compiled.writeUInt32LE(0, 8);
  return compiled;
}
