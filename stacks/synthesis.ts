/** Turns an environment into YAML, for `rossoctl synth` in a user's project and for `npm run synth` in a checkout. */

import path from 'node:path';
import type { PublishedImages, WantedImages } from '../images/publish.ts';
import { shellWord } from '../runtime/encoding/shell-word.ts';
import { buildApp } from './app.ts';
import { withBuiltImages } from './built-images.ts';
import { readPlatformFacts, readSettings } from './environments.ts';
import { gitOpsFiles } from './gitops/files.ts';
import { type GitOpsFlags, gitOpsOf, UsageError } from './gitops/flags.ts';
import { notesOf } from './notes.ts';
import { forOneApply, isForCarrying } from './one-apply.ts';
import type { Project } from './project.ts';
import { identitiesOf, type Manifest, manifestsOf, streamOf, treeOf } from './tree.ts';
import { writeTree } from './write-tree.ts';

/** The flags of both commands. */
export interface SynthFlags extends GitOpsFlags {
  readonly env: string;
  readonly out?: string | undefined;
  readonly image?: string | undefined;
  readonly stdout: boolean;
  readonly identities: boolean;
}

export interface SynthRequest {
  readonly project: Project;
  readonly flags: SynthFlags;
  /**
   * The folder to use without `--out`. A reserved folder belongs to this environment, and no other may be written into
   * it.
   */
  readonly defaultFolder: { readonly path: string; readonly isReserved: boolean };
}

interface Streams {
  out(text: string): void;
  /** Takes one line. */
  err(line: string): void;
}

/**
 * Writes or prints the manifests. Throws `UsageError` for invalid flags, and `Error` for invalid settings or an
 * unusable folder.
 */
export async function synthesize({ project, flags, defaultFolder }: SynthRequest, streams: Streams): Promise<void> {
  refuseContradictions(flags);
  const wanted = gitOpsOf(flags.env, flags);
  const all = await manifestsOfEnvironment(project, flags, streams);
  // The output of --identities must list the objects that another tool has applied. Such tools apply AgentRuntimes
  // directly.
  const isForKubectl = wanted === undefined && !flags.identities;
  const manifests = isForKubectl ? forOneApply(all) : all.filter((manifest) => !isForCarrying(manifest));
  if (flags.stdout) {
    streams.out(streamOf(flags.identities ? identitiesOf(manifests) : manifests));
    streams.err(`${flags.env}: ${manifests.length} objects`);
    return;
  }
  const folder = flags.out === undefined ? defaultFolder : { path: path.resolve(flags.out), isReserved: true };
  const files = wanted === undefined ? treeOf(manifests) : gitOpsFiles(manifests, wanted);
  const { changed, removed } = writeTree(folder.path, files, folder.isReserved ? flags.env : undefined);
  const where = path.relative(process.cwd(), folder.path) || '.';
  streams.err(`${flags.env}: ${manifests.length} objects in ${where} (${changed} files changed, ${removed} removed)`);
}

function refuseContradictions(flags: SynthFlags): void {
  const pointless = (['out', 'gitops'] as const).find((flag) => flags[flag] !== undefined);
  if (flags.stdout && pointless !== undefined) {
    throw new UsageError(`--stdout writes no folder: leave out --${pointless}`);
  }
  if (flags.identities && !flags.stdout) throw new UsageError('--identities is only printed: add --stdout');
}

/** Builds the manifests. If the settings are valid, it also prints their warnings and notes. */
async function manifestsOfEnvironment(
  project: Project,
  { env, image }: SynthFlags,
  streams: Streams,
): Promise<readonly Manifest[]> {
  const written = readSettings(env, { image }, project);
  if (image !== undefined && !('platform' in written)) {
    throw new UsageError(
      `--image sets the operator's image, but ${env} has only agents: set their images in its settings`,
    );
  }
  const platform = readPlatformFacts(written, project);
  const settings = await withBuiltImages(written, { platform, project: () => project, build: recorded });
  const app = buildApp(settings, platform);
  const { warnings, notes } = notesOf(app, settings, platform);
  const manifests = manifestsOf(app);
  for (const line of warnings) streams.err(`warning: ${settings.where}: ${line}`);
  for (const line of notes) streams.err(`note: ${line}`);
  const context = settings.cluster?.context;
  if (context !== undefined) {
    streams.err(`note: ${env} is meant for one cluster; apply it with kubectl --context ${shellWord(context)}`);
  }
  return manifests;
}

/** Looks up the images in the lock file. The builder is loaded only for an environment that builds images. */
async function recorded(wanted: WantedImages): Promise<PublishedImages> {
  const { recordedImages } = await import('../images/publish.ts');
  return recordedImages(wanted);
}
