/** Runs the programs that a new project needs: the package manager and Pulumi. */

import { execFile } from 'node:child_process';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import path from 'node:path';
import { recordAt } from '../../constructs/pods-in-object.ts';
import type { Terminal } from '../../runtime/cli/command.ts';
import { withProgress } from '../../runtime/cli/progress.ts';
import { isObject, type JsonRecord } from '../../runtime/encoding/json.ts';
import { savedText } from '../../runtime/encoding/saved-text.ts';
import { ownPackage } from '../../runtime/process/package-root.ts';

/**
 * The packages that the stack program imports. Pulumi finds its provider plugin through the project's own dependencies.
 */
const peers = ['@pulumi/pulumi', '@pulumi/kubernetes', 'cdk8s', 'constructs'];

/** The command that adds packages, for each lock file. None of these packages needs its install script. */
const managers = [
  { lockFile: 'pnpm-lock.yaml', add: ['pnpm', 'add', '--ignore-scripts'] },
  { lockFile: 'yarn.lock', add: ['yarn', 'add'] },
  { lockFile: 'bun.lock', add: ['bun', 'add', '--ignore-scripts'] },
] as const;
const npmAdd = ['npm', 'install', '--ignore-scripts', '--no-audit', '--no-fund'] as const;

/** Reads the folder's package.json, if there is one. Throws if the file is not a JSON object. */
export function readManifest(dir: string): JsonRecord | undefined {
  const file = path.join(dir, 'package.json');
  if (!existsSync(file)) return undefined;
  try {
    const manifest: unknown = JSON.parse(savedText(readFileSync(file)) ?? '');
    if (isObject(manifest)) return manifest;
  } catch (cause) {
    if (!(cause instanceof SyntaxError)) throw cause;
  }
  throw new Error(`${file} is not a JSON object; correct it, and run init again`);
}

/** Adds the packages that the project does not have yet. Throws with the package manager's output if that fails. */
export async function installPackages(dir: string, terminal: Terminal): Promise<void> {
  const own = ownPackage();
  const manifest = readManifest(dir);
  if (manifest === undefined) writeFileSync(path.join(dir, 'package.json'), '{\n  "private": true\n}\n');
  const declared = { ...recordAt(manifest, ['dependencies']), ...recordAt(manifest, ['devDependencies']) };
  const ranges = recordAt(readManifest(own.root), ['peerDependencies']);
  const missing = [
    ...peers.filter((name) => !(name in declared)).map((name) => `${name}@${String(ranges[name])}`),
    // If rossoctl was started from elsewhere, such as a global install, add that same copy to the project.
    ...(isInstalled(dir) ? [] : [own.root]),
  ];
  if (missing.length === 0) return;
  const add = managers.find(({ lockFile }) => existsSync(path.join(dir, lockFile)))?.add ?? npmAdd;
  const [program, ...words] = [...add, ...missing];
  terminal.err(`running  ${[program, ...words].join(' ')}`);
  const { problem } = await withProgress(terminal, 'installing packages', runTool(program, words, dir));
  if (problem === undefined) return;
  throw new Error(
    `${program} could not add the packages:\n${problem}\nThe files are written. Run init again to go on.`,
  );
}

function isInstalled(dir: string): boolean {
  try {
    createRequire(path.join(dir, 'package.json')).resolve('rossoctl/stacks/program');
    return true;
  } catch {
    return false;
  }
}

/**
 * Selects or creates the stack dev, and returns a line for the user. It never throws, because `pulumi up` asks for a
 * missing stack.
 */
export async function selectStack(dir: string, terminal: Terminal): Promise<string> {
  const words = ['stack', 'select', '--create', 'dev', '--non-interactive'];
  const { problem, isMissing } = await withProgress(terminal, 'selecting the stack', runTool('pulumi', words, dir));
  if (problem === undefined) return 'selected the Pulumi stack dev';
  if (isMissing) return 'Pulumi is not installed. You can deploy with kubectl instead, as shown below.';
  const [reason = ''] = problem.split('\n').slice(-1);
  return `No Pulumi stack was selected (${reason}). pulumi up will ask for one; name it dev.`;
}

interface ToolResult {
  /** The last lines of the output, if the program failed. */
  readonly problem?: string;
  readonly isMissing?: boolean;
}

function runTool(program: string, words: readonly string[], cwd: string): Promise<ToolResult> {
  return new Promise((resolve) => {
    const child = execFile(program, words, { cwd, maxBuffer: 2 ** 26 }, (error, stdout, stderr) => {
      if (error === null) resolve({});
      else if (error.code === 'ENOENT') resolve({ problem: `${program} is not installed`, isMissing: true });
      else resolve({ problem: (stderr.trim() || stdout.trim() || error.message).split('\n').slice(-12).join('\n') });
    });
    child.stdin?.end();
  });
}
