/** Validates the GitOps flags of `synth`, so that the output works once it is committed. */

import { suggestion } from '../../runtime/config/suggest.ts';
import type { Manifest, TreeFile } from '../tree.ts';
import { argoCdFiles } from './argocd.ts';
import { fluxFiles } from './flux.ts';
import type { GitOps } from './target.ts';

export class UsageError extends Error {}

/** Generates the files for one tool. */
export type Writer = (manifests: readonly Manifest[], gitOps: GitOps) => readonly TreeFile[];

const writers: readonly (readonly [tool: string, writer: Writer])[] = [
  ['argocd', argoCdFiles],
  ['flux', fluxFiles],
];

/** The values of `--gitops`. */
export const gitOpsTools: readonly string[] = writers.map(([tool]) => tool);

/** The parsed flags. `--gitops` may be given once for each tool. */
export interface GitOpsFlags {
  readonly gitops?: readonly string[] | undefined;
  readonly repo?: string | undefined;
  /** Default `main`. */
  readonly revision?: string | undefined;
  readonly path?: string | undefined;
  readonly secret?: string | undefined;
  readonly 'gitops-namespace'?: string | undefined;
}

/** The requested tools and the location of the tree. */
export interface GitOpsRequest {
  readonly writers: readonly Writer[];
  readonly gitOps: GitOps;
}

interface Rule {
  readonly flag: 'repo' | 'revision' | 'path' | 'secret' | 'gitops-namespace';
  /** The tools that the rule applies to. If absent, it applies to all. */
  readonly of?: readonly string[];
  readonly isValid: (value: string) => boolean;
  readonly must: string;
}

/** Normalizes a folder relative to the repository root. The root itself is the empty string. */
const folderOf = (value: string) => value.replace(/^\.(\/|$)/, '').replace(/\/$/, '');
const isRoot = (value: string) => value === '.' || value === './';
const isStep = (name: string) => /^[^\s\\]+$/.test(name) && name !== '.' && name !== '..';
const isUrl = (value: string) => URL.canParse(value) && /^(https?|ssh):$/.test(new URL(value).protocol);
const rules: readonly Rule[] = [
  {
    flag: 'repo',
    of: ['flux'],
    isValid: isUrl,
    must: 'must be a URL for Flux: https://HOST/NAME or ssh://git@HOST/NAME',
  },
  {
    flag: 'repo',
    isValid: (value) => isUrl(value) || /^[\w.-]+@[\w.-]+:\S+$/.test(value),
    must: 'must be the URL of a Git repository: https://HOST/NAME, ssh://git@HOST/NAME or git@HOST:NAME',
  },
  {
    flag: 'revision',
    // Rejects characters that Git forbids in a ref, and a flag that was mistaken for the value.
    isValid: (value) => /^[^\s~^:?*[\\-][^\s~^:?*[\\]*$/.test(value) && !value.includes('..'),
    must: 'must be a branch, refs/tags/NAME or the 40 digits of a commit',
  },
  {
    flag: 'path',
    isValid: (value) => isRoot(value) || folderOf(value).split('/').every(isStep),
    must: 'must be a folder inside the repository, such as clusters/dev, or . for its root',
  },
  {
    flag: 'secret',
    isValid: (value) => /^[a-z0-9]([a-z0-9.-]*[a-z0-9])?$/.test(value),
    must: 'must be the name of a Secret',
  },
  {
    flag: 'gitops-namespace',
    isValid: (value) => /^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$/.test(value),
    must: 'must be the name of a namespace, such as openshift-gitops',
  },
];

/** Returns undefined without `--gitops`. Throws `UsageError` for a missing, superfluous or invalid flag. */
export function gitOpsOf(environment: string, flags: GitOpsFlags): GitOpsRequest | undefined {
  const { gitops: tools = [], repo, revision = 'main', path, secret, 'gitops-namespace': namespace } = flags;
  if (tools.length === 0) {
    const pointless = rules.find(({ flag }) => flags[flag] !== undefined);
    if (pointless === undefined) return undefined;
    throw new UsageError(`--${pointless.flag} does nothing without --gitops ${gitOpsTools.join('|')}`);
  }
  checkTools(tools);
  if (!/^[a-z0-9.-]+$/.test(environment)) {
    throw new UsageError(
      `--gitops names its objects after the environment, and ${environment} has capitals or underscores: rename its file`,
    );
  }
  if (repo === undefined)
    throw new UsageError('--gitops needs --repo: the URL of the repository that DIR is committed to');
  if (path === undefined) throw new UsageError('--gitops needs --path: where DIR is in the repository, . for its root');
  checkValues(tools, { repo, revision, path, secret, 'gitops-namespace': namespace });
  return {
    writers: writers.filter(([tool]) => tools.includes(tool)).map(([, writer]) => writer),
    gitOps: { environment, repo, revision, path: folderOf(path), secret, namespace },
  };
}

function checkTools(tools: readonly string[]): void {
  const unknown = tools.find((tool) => !gitOpsTools.includes(tool));
  if (unknown === undefined) return;
  const close = suggestion(unknown, gitOpsTools);
  const hint = close === undefined ? `there are ${gitOpsTools.join(' and ')}` : `did you mean ${close}?`;
  throw new UsageError(`--gitops ${JSON.stringify(unknown)}: ${hint}`);
}

/** Detects a password, or a token in place of the user name. */
function holdsCredentials(repo: string): boolean {
  if (!URL.canParse(repo)) return false;
  const { protocol, username, password } = new URL(repo);
  return password !== '' || (protocol.startsWith('http') && username !== '');
}

type Values = Readonly<Record<Rule['flag'], string | undefined>> & { readonly repo: string };

function checkValues(tools: readonly string[], values: Values): void {
  // The message omits the value, which must not end up in a log either.
  if (holdsCredentials(values.repo)) {
    throw new UsageError(
      '--repo holds a password or token, and would be committed: leave it out; the tool has its own Secret',
    );
  }
  if (values.secret !== undefined && !tools.includes('flux')) {
    throw new UsageError('--secret is for --gitops flux; Argo CD is given credentials by its own settings');
  }
  for (const { flag, of = gitOpsTools, isValid, must } of rules) {
    const value = values[flag];
    if (value === undefined || isValid(value) || !tools.some((tool) => of.includes(tool))) continue;
    throw new UsageError(`--${flag} ${JSON.stringify(value)} ${must}`);
  }
}
