/** `rossoctl init`: writes a project into the current folder, and gets it ready for `pulumi up`. */

import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import type { ImageSettings } from '../../images/settings.ts';
import { writeAtomically } from '../../images/store.ts';
import { type Arguments, valueOf } from '../../runtime/cli/arguments.ts';
import { CliError } from '../../runtime/cli/cli-error.ts';
import type { Terminal } from '../../runtime/cli/command.ts';
import { currentContext } from '../context.ts';
import { givenDestination } from './destination.ts';
import { exitCodeOf } from './exit-code.ts';
import { installPackages, readManifest, selectStack } from './init-tools.ts';
import { ignoredPaths, type ProjectFile, projectFiles, projectMark } from './project-files.ts';

export function run(given: Arguments, terminal: Terminal): Promise<number> {
  return exitCodeOf(given, terminal, async () => {
    const dir = process.cwd();
    const images = givenDestination(given) ?? detectedDestination(terminal);
    const isModule = readManifest(dir)?.['type'] === 'module';
    const files = projectFiles({ name: nameOf(given, dir), images, isModule });
    refuseFilesInTheWay(dir, files);
    for (const file of files) terminal.err(write(dir, file));
    extendGitignore(dir);
    if (!given.switches.has('files-only')) {
      await installPackages(dir, terminal);
      terminal.err(await selectStack(dir, terminal));
    }
    terminal.out(nextSteps);
  });
}

const nextSteps = `
Deploy the environment dev to the current context of your kubeconfig, and call its agent:

  pulumi up
  npx rossoctl call hello

Without Pulumi, the first line is:

  npx rossoctl image --push && npx rossoctl synth && kubectl apply --server-side -R -f dist
`;

/**
 * Recognises a local cluster by its context, which is named `kind-CLUSTER`, `k3d-CLUSTER` or, by default, `minikube`.
 */
export function localDestination(context: string | undefined): ImageSettings | undefined {
  if (context === 'minikube') return { load: 'minikube' };
  const [, tool, cluster] = /^(kind|k3d)-(.+)$/.exec(context ?? '') ?? [];
  return cluster === undefined ? undefined : { load: tool === 'kind' ? 'kind' : 'k3d', cluster };
}

function detectedDestination(terminal: Terminal): ImageSettings {
  const context = currentContext();
  const found = localDestination(context);
  if (found === undefined) {
    throw new CliError(
      'name a registry that you can push to and the cluster can pull from, as in --registry registry.example/team; for a local cluster, give --load kind, k3d or minikube',
    );
  }
  terminal.err(`The current context is ${context}, so images will be loaded with ${found.load} and need no registry.`);
  return found;
}

/** Returns the name of the project. Pulumi allows at most 100 letters, digits, dashes, underscores and dots. */
function nameOf(given: Arguments, dir: string): string {
  const name = valueOf(given, 'name');
  if (name === undefined)
    return (
      path
        .basename(dir)
        .match(/[\w.]+/g)
        ?.join('-') ?? 'agents'
    ).slice(0, 100);
  if (/^[\w.-]{1,100}$/.test(name)) return name;
  throw new CliError(`--name: ${JSON.stringify(name)} must be up to 100 letters, digits, dashes, underscores and dots`);
}

/**
 * Throws if the folder has a file with one of the project's names, unless an earlier `init` started a project there.
 */
function refuseFilesInTheWay(dir: string, files: readonly ProjectFile[]): void {
  const projectFile = path.join(dir, 'Pulumi.yaml');
  if (existsSync(projectFile) && readFileSync(projectFile, 'utf8').includes(projectMark)) return;
  const names = new Set(['Pulumi.yml', ...files.map((file) => file.path.replace(/\/.*/, ''))]);
  const taken = [...names].filter((name) => existsSync(path.join(dir, name)));
  if (taken.length === 0) return;
  throw new Error(`this folder already has ${taken.join(', ')}, so nothing was written; run init in another folder`);
}

/** Writes the file atomically unless it exists, and returns a line that says what happened. */
function write(dir: string, { path: name, text }: ProjectFile): string {
  const file = path.join(dir, name);
  if (existsSync(file)) {
    return readFileSync(file, 'utf8') === text
      ? `kept     ${name}`
      : `kept     ${name}, which differs from what these flags would write; edit it, or delete it and run init again`;
  }
  mkdirSync(path.dirname(file), { recursive: true });
  writeAtomically(file, text);
  return `created  ${name}`;
}

function extendGitignore(dir: string): void {
  const file = path.join(dir, '.gitignore');
  const text = existsSync(file) ? readFileSync(file, 'utf8') : '';
  const listed = new Set(text.split('\n').map((line) => line.trim().replaceAll(/^\/|\/$/g, '')));
  const added = ignoredPaths.filter((name) => !listed.has(name)).map((name) => `/${name}/\n`);
  if (added.length === 0) return;
  writeFileSync(file, `${text === '' || text.endsWith('\n') ? '' : '\n'}${added.join('')}`, { flag: 'a' });
}
