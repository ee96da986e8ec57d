/**
 * Describes where Argo CD or Flux finds the manifests in Git, and names the objects that we generate for those tools.
 */

/** The location of an environment's manifests in a Git repository. */
export interface GitOps {
  readonly environment: string;
  /** URL of the repository. */
  readonly repo: string;
  /** Branch, `refs/…`, or the 40 digits of a commit. */
  readonly revision: string;
  /** Folder of the repository that holds the output, `''` for its root. */
  readonly path: string;
  /** Secret in Flux's namespace with the repository's credentials. */
  readonly secret?: string;
  /** Namespace of the tool's own objects. The default is the namespace in which the tool is usually installed. */
  readonly namespace?: string;
}

/** The folder of the manifests. Each tool has its own folder next to it. */
export const treeFolder = 'manifests';

/** The name of the tool's objects. It includes the environment, so that one tool can serve several. */
export function nameOf({ environment }: GitOps): string {
  return `rossoctl-${environment}`;
}

/** Path of the tree in the repository. */
export function treePath({ path }: GitOps): string {
  return path === '' ? treeFolder : `${path}/${treeFolder}`;
}

/** Kinds that must never be pruned, because their contents would be deleted too. CRDs carry their own annotation. */
export const keptKinds: readonly string[] = ['Namespace'];
