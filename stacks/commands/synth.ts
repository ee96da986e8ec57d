/** `rossoctl synth`: writes the manifests of one environment of the project in the current folder. */

import path from 'node:path';
import { type Arguments, valueOf } from '../../runtime/cli/arguments.ts';
import { CliError } from '../../runtime/cli/cli-error.ts';
import type { Terminal } from '../../runtime/cli/command.ts';
import { defaultEnvironment } from '../environments.ts';
import { UsageError } from '../gitops/flags.ts';
import { findProject } from '../project.ts';
import { type SynthFlags, synthesize } from '../synthesis.ts';
import { exitCodeOf } from './exit-code.ts';

export function run(given: Arguments, terminal: Terminal): Promise<number> {
  return exitCodeOf(given, terminal, async () => {
    const project = findProject(process.cwd());
    const env = valueOf(given, 'env') ?? defaultEnvironment(project);
    // Each environment replaces the previous one in dist, so that applying the folder never applies two environments.
    const defaultFolder = { path: path.join(project.dir, 'dist'), isReserved: false };
    try {
      await synthesize({ project, flags: { ...flagsOf(given), env }, defaultFolder }, terminal);
    } catch (error) {
      throw error instanceof UsageError ? new CliError(error.message) : error;
    }
  });
}

function flagsOf(given: Arguments): Omit<SynthFlags, 'env'> {
  return {
    out: valueOf(given, 'out'),
    image: valueOf(given, 'image'),
    stdout: given.switches.has('stdout'),
    identities: given.switches.has('identities'),
    gitops: given.values.get('gitops'),
    repo: valueOf(given, 'repo'),
    path: valueOf(given, 'path'),
    revision: valueOf(given, 'revision'),
    secret: valueOf(given, 'secret'),
    'gitops-namespace': valueOf(given, 'gitops-namespace'),
  };
}
