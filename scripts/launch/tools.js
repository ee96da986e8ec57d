/**
 * Describes the tools that the demo and the tests need on the machine: how to check each one, and how to install it.
 */

import { execFile } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';

/**
 * @typedef {object} Tool
 * @property {string} name With the least version, if there is one.
 * @property {() => Promise<string | undefined> | string | undefined} problem What is wrong with it on this machine, if anything.
 * @property {string} [debianPackage]
 * @property {string} [advice] What to do where Debian's package is not enough.
 */

const notFound = 'not found';

/** @param {string} program @param {readonly string[]} [moreFolders] */
export function isInstalled(program, moreFolders = []) {
  if (path.isAbsolute(program)) return existsSync(program);
  const folders = [...(process.env['PATH'] ?? '').split(path.delimiter), ...moreFolders];
  return folders.some((folder) => existsSync(path.join(folder, program)));
}

/**
 * Returns a program's standard output and standard error, or undefined if it fails.
 * @param {string} program
 * @param {string[]} args
 * @returns {Promise<string | undefined>}
 */
function outputOf(program, ...args) {
  return new Promise((resolve) => {
    // Inside a Go module, go would first download the release that the module asks for.
    execFile(program, args, { cwd: tmpdir() }, (error, out, err) => resolve(error === null ? out + err : undefined));
  });
}

/** @param {string} version @param {string} least */
const isAtLeast = (version, minimum) => version.localeCompare(minimum, 'en', { numeric: true }) >= 0;

/** @param {readonly [string, ...string[]]} command @param {RegExp} pattern Finds the version in its output. @param {string} least */
async function versionProblem([program, ...args], pattern, minimum) {
  if (!isInstalled(program)) return notFound;
  const version = pattern.exec((await outputOf(program, ...args)) ?? '')?.[1];
  if (version === undefined) return `"${[program, ...args].join(' ')}" fails`;
  return isAtLeast(version, minimum) ? undefined : `found ${version}`;
}

async function goProblem() {
  const problem = await versionProblem(['go', 'version'], /\bgo(\d+(?:\.\d+)+)/, '1.26');
  if (problem === undefined || problem === notFound) return problem;
  // From 1.21 on, Go fetches the release that a module asks for, unless this setting forbids it.
  return /auto$/m.test((await outputOf('go', 'env', 'GOTOOLCHAIN')) ?? '') ? undefined : problem;
}

/** @param {string} least @param {string} module A module that Debian packages apart from Python. */
async function pythonProblem(minimum, module) {
  const [problem, imported] = await Promise.all([
    versionProblem(['python3', '--version'], /^Python (\d+(?:\.\d+)+)/m, minimum),
    outputOf('python3', '-c', `import ${module}`),
  ]);
  return problem ?? (imported === undefined ? `python3 lacks the module ${module}` : undefined);
}

/** @param {string} program @param {string} debianPackage @returns {Tool} */
const plain = (program, debianPackage = program, name = program) => ({
  name,
  problem: () => (isInstalled(program) ? undefined : notFound),
  debianPackage,
});

const goArchive = `https://go.dev/dl/go1.26.8.${process.platform}-${process.arch === 'x64' ? 'amd64' : process.arch}.tar.gz`;

/** @satisfies {Readonly<Record<string, Tool>>} */
export const tools = {
  go: {
    name: 'Go 1.26 or newer',
    problem: goProblem,
    advice: `mkdir -p ~/sdk/go1.26 && curl -fsSL ${goArchive} | tar -xz --strip-components=1 -C ~/sdk/go1.26\nexport PATH=~/sdk/go1.26/bin:"$PATH"`,
  },
  java: {
    name: 'Java 17 or newer',
    problem: () => versionProblem(['java', '-version'], /version "(\d[\d.]*)/, '17'),
    debianPackage: 'default-jre-headless',
  },
  javac: {
    name: 'javac 17 or newer',
    problem: () => versionProblem(['javac', '-version'], /javac (\d[\d.]*)/, '17'),
    debianPackage: 'default-jdk-headless',
  },
  maven: plain('mvn', 'maven', 'Maven'),
  pip: { name: 'Python 3 with pip', problem: () => pythonProblem('3', 'pip'), debianPackage: 'python3-pip' },
  venv: {
    name: 'Python 3.11 or newer with venv',
    problem: () => pythonProblem('3.11', 'ensurepip'),
    debianPackage: 'python3-venv',
  },
  cc: {
    name: 'a C compiler',
    // Go uses the compiler in CC, or else the platform's default.
    problem: () =>
      isInstalled(process.env['CC']?.split(' ')[0] || (process.platform === 'linux' ? 'gcc' : 'clang'))
        ? undefined
        : notFound,
    debianPackage: 'build-essential',
  },
  unzip: plain('unzip'),
  curl: plain('curl'),
  git: plain('git'),
  tar: plain('tar'),
  chromium: {
    name: 'Chromium',
    problem: () =>
      [process.env['CHROME_BIN'] ?? 'chromium', 'chromium-browser', 'google-chrome'].some((name) => isInstalled(name))
        ? undefined
        : notFound,
    debianPackage: 'chromium',
  },
  apt: {
    name: 'apt-get',
    problem: () => (isInstalled('apt-get') ? undefined : notFound),
    advice: '# apt-get comes with Debian and Ubuntu. On another system, use a virtual machine with one of them.',
  },
};

/** The programs that a lab's node consists of. @returns {readonly Tool[]} */
export function nodeTools() {
  /** @type {readonly { anyOf: readonly string[], debianPackage: string }[]} */
  const programs = JSON.parse(readFileSync(new URL('node-programs.json', import.meta.url), 'utf8'));
  return programs.map(({ anyOf, debianPackage }) => ({
    name: debianPackage,
    problem: () => (anyOf.some((program) => isInstalled(program, ['/usr/sbin', '/sbin'])) ? undefined : notFound),
    debianPackage,
  }));
}
