/** Assembles the GitOps output: one folder for the manifests, which are applied as a whole, and one per tool. */

import { isForCarrying } from '../one-apply.ts';
import { type Manifest, type TreeFile, treeOf } from '../tree.ts';
import type { GitOpsRequest } from './flags.ts';
import { treeFolder } from './target.ts';

/** Returns the files in `manifests/`, and those in `argocd/` and `flux/` for the requested tools. */
export function gitOpsFiles(all: readonly Manifest[], { writers, gitOps }: GitOpsRequest): readonly TreeFile[] {
  const manifests = all.filter((manifest) => !isForCarrying(manifest));
  const tree = treeOf(manifests).map(({ path, text }) => ({ path: `${treeFolder}/${path}`, text }));
  return [...tree, ...writers.flatMap((write) => write(manifests, gitOps))];
}
