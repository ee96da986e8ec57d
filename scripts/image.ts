/**
 * `npm run image`: builds image archives for the lab from this machine's Node and libraries, without a container engine
 * or a registry. Images for real clusters are built by `images/` instead.
 */

import { createHash } from 'node:crypto';
import { existsSync, mkdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { ownContents, ownRecipes, programContents } from '../images/contents.ts';
import { plainLayer } from '../images/format/layer.ts';
import { ImageError } from '../images/image-error.ts';
import { ProgramError, programFiles } from '../images/program-files.ts';
import { bundleProgram } from './bundle.ts';
import { parseCommandLine } from './command-line.ts';
import { type ImageEntry, writeDockerArchive } from './docker-archive.ts';
import { ensureEnvoy, envoyVersion } from './envoy.ts';
import { iptablesEntries, nodeEntries, programEntries } from './image-files.ts';
import { checkPush, pushImage } from './push-image.ts';

const root = path.resolve(import.meta.dirname, '..');

const usage = `usage: npm run image -- [--image operator|sidecar | --program FILE] [--tag NAME:TAG] [--out FILE] [--push]

Writes an image archive from the Node, the libraries and the iptables of this Linux machine. "rossoctl image" takes them from
official images instead, works on any system, and is the one to use for a real cluster (docs/images.md).

  npm run image                                                       the operator
  npm run image -- --image sidecar                                    the injected containers, with Envoy and iptables
  npm run image -- --program agent.mjs --tag lab.local/weather:1      an agent or a tool of your own, written for Node

  --program  a file that "node FILE" can run: JavaScript, or TypeScript without enums or other syntax that needs compiling. The image
             has the Node of this checkout, the files that it imports, and those packages of node_modules that are needed. A folder
             is included whole, for a program that reads other files too; "main" in its package.json names the file to run.
             Dotfiles are left out
  --tag      name of the image (default lab.local/rossoctl:dev, lab.local/rossoctl-sidecar:dev, or lab.local/ and the program's name)
  --out      archive to write (default below dist/, named like the image)
  --push     send it to the registry that the tag names, with the login of docker or podman; prints the image with its digest

Into the lab:            npm run lab -- load FILE
Into a registry:         --push      or: docker load -i FILE && docker push NAME:TAG
Into a node by hand:     ctr -n k8s.io images import FILE
With a container engine, Containerfile and Containerfile.sidecar build the same two images.
`;

export type ImageName = 'operator' | 'sidecar';

interface Recipe {
  readonly tag: string;
  readonly out: string;
  /** The image's other files, besides Node. */
  readonly more: () => Promise<readonly ImageEntry[]>;
  /** A cache key for the result of `more`. */
  readonly moreKey: string;
  readonly nodeFlags: readonly string[];
}

const report = (line: string): void => void process.stderr.write(`${line}\n`);

export const recipes: Readonly<Record<ImageName, Recipe>> = {
  operator: {
    tag: 'lab.local/rossoctl:dev',
    out: 'dist/rossoctl-image.tar',
    more: () => Promise.resolve([]),
    moreKey: '',
    nodeFlags: ownRecipes.operator.nodeFlags,
  },
  sidecar: {
    tag: 'lab.local/rossoctl-sidecar:dev',
    out: 'dist/rossoctl-sidecar-image.tar',
    more: async () => [...programEntries(await ensureEnvoy({ report }), 'usr/bin/envoy'), ...iptablesEntries()],
    moreKey: envoyVersion,
    nodeFlags: ownRecipes.sidecar.nodeFlags,
  },
};

/** Builds an image archive, unless `out` was already built from the same program, Node and tag. */
export async function buildImage(options: {
  readonly image?: ImageName;
  readonly tag: string;
  readonly out: string;
}): Promise<{ readonly file: string; readonly bytes: number }> {
  const { image = 'operator', tag, out } = options;
  const recipe = recipes[image];
  const { entries, config } = ownContents(image, await bundleProgram(image, path.join(root, 'dist')));
  mkdirSync(path.dirname(out), { recursive: true });
  const madeFrom = `${out}.made-from`;
  const key = keyOf([plainLayer(entries).diffId, config, tag, recipe.moreKey]);
  if (!existsSync(out) || !existsSync(madeFrom) || readFileSync(madeFrom, 'utf8') !== key) {
    writeDockerArchive({ file: out, tag, base: [nodeEntries(), await recipe.more()], entries, config });
    writeFileSync(madeFrom, key);
  }
  return { file: out, bytes: statSync(out).size };
}

function keyOf(inputs: readonly unknown[]): string {
  const { size, mtimeMs } = statSync(process.execPath);
  const scripts = ['image.ts', 'image-files.ts', 'docker-archive.ts'].map((name) =>
    readFileSync(path.join(import.meta.dirname, name)),
  );
  const parts = [...scripts, JSON.stringify([...inputs, process.version, size, mtimeMs])];
  return parts.reduce((hash, part) => hash.update(part), createHash('sha256')).digest('hex');
}

/** Writes the image of a user's Node program. Throws `ProgramError` if it cannot be packed. */
async function buildProgramImage(program: string, tag: string, out: string): Promise<void> {
  const { entries, config } = programContents(repositoryName(tag), await programFiles(program));
  mkdirSync(path.dirname(out), { recursive: true });
  writeDockerArchive({ file: out, tag, base: [nodeEntries()], entries, config });
}

const repositoryName = (tag: string): string => path.posix.basename(tag).replace(/[:@].*$/, '');

async function main(): Promise<void> {
  const values = parseCommandLine(usage, {
    image: { type: 'string', default: 'operator' },
    program: { type: 'string' },
    tag: { type: 'string' },
    out: { type: 'string' },
    push: { type: 'boolean', default: false },
  });
  const { image, program } = values;
  if (image !== 'operator' && image !== 'sidecar') {
    process.stderr.write(`--image: ${JSON.stringify(image)} is neither operator nor sidecar\n\n${usage}`);
    process.exit(2);
  }
  const started = performance.now();
  const { tag, out } = { ...(program === undefined ? recipes[image] : namedAfter(program, values.tag)), ...values };
  const file = path.resolve(root, out);
  // A bad tag, a missing login or an untrusted certificate should fail before anything is built.
  if (values.push) await checkPush(tag);
  if (program === undefined) await buildImage({ image, tag, out: file });
  // npm runs scripts in the project's folder, but the path is relative to the folder in which the user ran npm.
  else await buildProgramImage(path.resolve(process.env['INIT_CWD'] ?? '.', program), tag, file);
  const seconds = ((performance.now() - started) / 1000).toFixed(1);
  const shown = path.relative(process.env['INIT_CWD'] ?? process.cwd(), file);
  process.stdout.write(`${shown}: ${tag}, ${(statSync(file).size / 2 ** 20).toFixed(0)} MiB, ${seconds} s\n`);
  if (values.push) process.stdout.write(`${await pushImage(file, tag)}\n`);
  else if (program !== undefined) {
    process.stdout.write(`into the lab:     npm run lab -- load ${shown}\n`);
    process.stdout.write(`into a registry:  the same command with --tag REGISTRY/NAME:TAG --push\n`);
  }
}

/**
 * Returns the default tag and archive. `lab.local/weather:1` goes to `dist/weather-image.tar`. Without a tag, the
 * program's name is used.
 */
function namedAfter(program: string, tag: string | undefined): { readonly tag: string; readonly out: string } {
  const stem = path
    .parse(path.resolve(program))
    .name.toLowerCase()
    .replaceAll(/[^a-z0-9]+/g, '-');
  const name = tag === undefined ? stem : repositoryName(tag);
  return { tag: `lab.local/${name}:dev`, out: `dist/${name}-image.tar` };
}

if (import.meta.main) {
  try {
    await main();
  } catch (error) {
    if (!(error instanceof ImageError)) throw error;
    process.stderr.write(`${error instanceof ProgramError ? '--program: ' : ''}${error.message}\n`);
    process.exitCode = 1;
  }
}
