/** Installs the platform as a user without Pulumi does: `rossoctl image --push`, `rossoctl synth` and `kubectl apply`. */

import path from 'node:path';
import { type Cluster, cli, DemoFailure, outputOf, timeoutFlag } from './cluster.ts';
import type { Narration } from './narration.ts';
import { environment, type StackOptions, writeProject } from './project.ts';

export interface Installer {
  readonly cluster: Cluster;
  readonly tell: Narration;
  readonly lab: string;
  /** The variables with which `rossoctl image` reaches the lab's registry. */
  readonly variables: Readonly<Record<string, string>>;
}

/** Runs a command of rossoctl in the project's folder, and shows it. */
function rossoctl({ tell, variables }: Installer, project: string, ...words: readonly string[]): Promise<string> {
  const args = [...words, '--env', environment];
  tell.say(`$ npx rossoctl ${args.join(' ')}`);
  return outputOf(cli, args, { cwd: project, env: variables, report: (line) => tell.say(`  ${line.trim()}`) });
}

/** Builds and pushes the images that the registry lacks. Resolves to the sidecar's reference. */
export async function pushImages(installer: Installer, options: StackOptions): Promise<string> {
  const project = writeProject(installer.lab, options);
  installer.tell.say(`$ cd ${path.relative(process.cwd(), project)}`);
  const references = await rossoctl(installer, project, 'image', '--push');
  installer.tell.show(references);
  const sidecar = references.split('\n').find((reference) => reference.includes('/rossoctl-sidecar'));
  if (sidecar === undefined) throw new DemoFailure('rossoctl image printed no image of the sidecar');
  return sidecar;
}

const operator = ['deployment/rossoctl-operator', '-n', 'rossoctl-system'] as const;

/** Applies the synthesized manifests and waits for the operator; resolves to kubectl's output. */
export async function applyPlatform(installer: Installer, options: StackOptions): Promise<string> {
  const { cluster, tell, lab } = installer;
  const project = writeProject(lab, options);
  await rossoctl(installer, project, 'synth');
  // The demo edits the platform's ConfigMap with kubectl, so a later apply needs --force-conflicts to take that field
  // back.
  const apply = ['apply', '--server-side', '--force-conflicts', '-R', '-f'];
  tell.say(`$ kubectl ${apply.join(' ')} dist`);
  const output = await cluster.kubectl([...apply, path.join(project, 'dist')]);
  await cluster.kubectl(['rollout', 'status', ...operator, timeoutFlag]);
  return output;
}

/** Restarts the operator of an earlier demo, which still runs the previous image of the same tag. */
export async function restartOperator(cluster: Cluster): Promise<void> {
  const found = await cluster.kubectl(['get', ...operator, '--ignore-not-found', '-o', 'name']);
  if (found !== '') await cluster.kubectl(['rollout', 'restart', ...operator]);
}
