/**
 * Generates the files for Argo CD and Flux from an app written in TypeScript, as `rossoctl synth --gitops` does from a
 * stack file.
 */

import type { Manifest, TreeFile } from '../tree.ts';
import { gitOpsFiles } from './files.ts';
import { gitOpsOf } from './flags.ts';

/** Each option has the meaning of the flag of `rossoctl synth` with the same name, and an error names that flag. */
export interface GitOpsOptions {
  /** The tools to write objects for, like `--gitops`. */
  readonly tools: readonly ('argocd' | 'flux')[];
  /** The tool's objects are named `rossoctl-ENVIRONMENT`. */
  readonly environment: string;
  /** URL of the repository that the files are committed to. */
  readonly repo: string;
  /** Where the files are in the repository, or `.` for its root. */
  readonly path: string;
  /**
   * A branch, `refs/tags/NAME` or a commit.
   * @default 'main'
   */
  readonly revision?: string;
  /**
   * For Flux: the Secret in its namespace with the repository's credentials.
   * @default none
   */
  readonly secret?: string;
  /**
   * Namespace of the tool's own objects, like `--gitops-namespace`.
   * @default `argocd` or `flux-system`
   */
  readonly namespace?: string;
}

/**
 * Returns the files to pass to `writeTree`: the manifests in `manifests/`, and a folder for each tool. Throws on an
 * invalid option.
 */
export function gitOpsTreeOf(manifests: readonly Manifest[], options: GitOpsOptions): readonly TreeFile[] {
  const { tools, environment, namespace, ...flags } = options;
  if (!/^[a-z0-9]([-a-z0-9]{0,52}[a-z0-9])?$/.test(environment ?? ''))
    throw new Error('environment: must be at most 54 lower-case letters, digits and dashes, for example prod');
  const wanted = tools?.length > 0 && gitOpsOf(environment, { ...flags, gitops: tools, 'gitops-namespace': namespace });
  if (!wanted) throw new Error("tools: must list 'argocd', 'flux' or both");
  return gitOpsFiles(manifests, wanted);
}
