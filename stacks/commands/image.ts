/** `rossoctl image`: builds the images of an environment, or those that its flags name, and pushes or loads them. */

import path from 'node:path';
import { type ImageSettings, type PublishedImages, publishImages, type WantedImages } from '../../images/publish.ts';
import { type Arguments, valueOf } from '../../runtime/cli/arguments.ts';
import { CliError } from '../../runtime/cli/cli-error.ts';
import type { Terminal } from '../../runtime/cli/command.ts';
import { withProgress } from '../../runtime/cli/progress.ts';
import { givenDestination } from './destination.ts';
import { exitCodeOf } from './exit-code.ts';

type Build = (wanted: WantedImages) => Promise<PublishedImages>;

export function run(given: Arguments, terminal: Terminal): Promise<number> {
  return exitCodeOf(given, terminal, async () => {
    const destination = givenDestination(given);
    const build: Build = (wanted) => buildAndPrint(wanted, given, terminal);
    if (destination === undefined) await buildEnvironment(given, build, terminal);
    else await build(wantedByFlags(given, destination));
  });
}

async function buildAndPrint(wanted: WantedImages, given: Arguments, terminal: Terminal): Promise<PublishedImages> {
  const push = given.switches.has('push') || given.values.has('load');
  const report = (line: string): void => terminal.err(line);
  const images = await withProgress(terminal, 'building images', publishImages({ ...wanted, push, report }));
  for (const reference of [images.operator, images.sidecar, ...Object.values(images.programs)]) {
    if (reference !== undefined) terminal.out(`${reference}\n`);
  }
  if (!push) terminal.err('Nothing was sent, so no cluster can run these images yet. Add --push to send them.');
  return images;
}

async function buildEnvironment(given: Arguments, build: Build, terminal: Terminal): Promise<void> {
  if (given.values.has('program')) {
    throw new CliError("--program needs --registry or --load; in a project, set build in the agent's settings instead");
  }
  // These load cdk8s, which a build without a project does not need.
  const { withBuiltImages } = await import('../built-images.ts');
  const { defaultEnvironment, readPlatformFacts, readSettings } = await import('../environments.ts');
  const { findProject } = await import('../project.ts');
  const project = findProject(process.cwd());
  const settings = readSettings(valueOf(given, 'env') ?? defaultEnvironment(project), {}, project);
  let isBuilt = false;
  await withBuiltImages(settings, {
    platform: readPlatformFacts(settings, project),
    project: () => project,
    build: (wanted) => {
      isBuilt = true;
      return build(wanted);
    },
  });
  if (!isBuilt) terminal.err(`${settings.where} names all of its images itself, so there is nothing to build.`);
}

function wantedByFlags(given: Arguments, settings: ImageSettings): WantedImages {
  if (given.values.has('env')) {
    throw new CliError("an environment's settings say where its images go; give either --env, or --registry or --load");
  }
  const programs: Record<string, string> = {};
  for (const program of given.values.get('program') ?? []) {
    const name = imageNameOf(program);
    if (Object.hasOwn(programs, name)) throw new CliError(`--program: two programs would both be named ${name}`);
    programs[name] = path.resolve(program);
  }
  return { settings, platform: Object.keys(programs).length === 0, programs, projectDir: process.cwd() };
}

/** An image is named after its program's file or folder. */
function imageNameOf(program: string): string {
  const stem = path.basename(path.resolve(program)).replace(/\.[cm]?[jt]s$/, '');
  const words = stem.toLowerCase().match(/[a-z0-9]+/g);
  if (words !== null) return words.join('-');
  throw new CliError(`--program: ${program} has no letters or digits that the image could be named after`);
}
