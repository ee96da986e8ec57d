/**
 * Reads a stack's kubeconfig to check that the file and the context exist, and to compare the clusters of two contexts.
 */

import { existsSync, readFileSync, statSync } from 'node:fs';
import { homedir } from 'node:os';
import path from 'node:path';
import { listOf, type PlainObject, recordAt, recordOf, textOf } from '../constructs/pods-in-object.ts';
import { suggestion } from '../runtime/config/suggest.ts';
import { parseKubeconfig } from '../runtime/encoding/kubeconfig-text.ts';

/** The keys of `rossoctl:cluster` that choose the cluster. */
export interface ClusterChoice {
  readonly context?: string | undefined;
  /** A path, which may begin with ~/. */
  readonly kubeconfig?: string | undefined;
}

const section = 'config.rossoctl:cluster';

const shellKubeconfig = () => process.env['KUBECONFIG'] || '~/.kube/config';

/**
 * Returns an error message if the kubeconfig is unreadable or lacks the context. Without this check, a preview would
 * succeed and only `up` would fail. If the stack names no kubeconfig, the files listed in `shell` are used. It is not
 * an error if those are unreadable, because a preview needs no cluster.
 */
export function clusterProblem({ context, kubeconfig }: ClusterChoice, shell = shellKubeconfig()): string | undefined {
  if (kubeconfig === undefined) {
    const found = readAll(shell);
    return found.length > 0 ? contextProblem(context, shell, found) : undefined;
  }
  const found = read(resolved(kubeconfig));
  if (typeof found !== 'string') return contextProblem(context, kubeconfig, [found]);
  return `${section}.kubeconfig: ${found}: write the path of a kubeconfig, or leave the key out for that of your shell`;
}

function contextProblem(context: string | undefined, where: string, files: readonly PlainObject[]): string | undefined {
  const known = entriesOf(files, 'contexts').map(({ name }) => String(name));
  if (context === undefined || known.includes(context)) return undefined;
  const close = suggestion(context, known);
  const hint = close === undefined ? `there are ${known.join(', ') || 'none'}` : `did you mean ${close}?`;
  return `${section}.context: ${where} has no context ${JSON.stringify(context)}: ${hint}`;
}

/** The current context of the shell's kubeconfig, if there is one. */
export function currentContext(): string | undefined {
  return textOf(
    readAll(shellKubeconfig())
      .map((file) => file['current-context'])
      .find(Boolean),
  );
}

/**
 * Returns true only if the clusters are known to differ. A cluster can have several addresses, so two entries with the
 * same certificate authority count as the same cluster.
 */
export function areDifferentClusters(one: ClusterChoice, other: ClusterChoice): boolean {
  const [a, b] = [clusterOf(one), clusterOf(other)];
  const share = (key: string) => Boolean(a[key]) && a[key] === b[key];
  const areKnown = Boolean(a['server'] && b['server']);
  return areKnown && !['server', 'certificate-authority', 'certificate-authority-data'].some(share);
}

/**
 * Returns the kubeconfig's entry for the cluster, or an empty object. If several files define a name, the first wins.
 */
function clusterOf({ context, kubeconfig = shellKubeconfig() }: ClusterChoice): PlainObject {
  const files = readAll(kubeconfig);
  const named = (list: string, wanted: unknown) => entriesOf(files, list).find(({ name }) => name === wanted);
  const chosen = context ?? files.map((file) => file['current-context']).find(Boolean);
  const { cluster } = recordAt(named('contexts', chosen), ['context']);
  return recordAt(named('clusters', cluster), ['cluster']);
}

function entriesOf(files: readonly PlainObject[], list: string): readonly PlainObject[] {
  return files.flatMap((file) => listOf(file[list]).map(recordOf));
}

/** The absolute path of a kubeconfig that the settings name. */
export const resolved = (file: string): string => path.resolve(file.replace(/^~(?=\/|$)/, homedir()));

/**
 * Reads a list of files in the format of KUBECONFIG, and skips missing and empty ones. Returns none if any is
 * unreadable.
 */
function readAll(list: string): readonly PlainObject[] {
  const files = list.split(path.delimiter).filter(Boolean).map(resolved);
  const found = files.filter((file) => existsSync(file) && statSync(file).size > 0).map(read);
  return found.every((each) => typeof each !== 'string') ? found : [];
}

/** Returns the kubeconfig, or the reason why it cannot be read. */
function read(file: string): PlainObject | string {
  try {
    const found = parseKubeconfig(readFileSync(file));
    return Object.keys(found).length === 0 ? `${file} is not a kubeconfig` : found;
  } catch (error) {
    const { code = '' } = error as { readonly code?: string };
    return `${file} ${unreadable[code] ?? 'is not a kubeconfig'}`;
  }
}

const unreadable: Readonly<Record<string, string>> = {
  ENOENT: 'does not exist',
  ENOTDIR: 'does not exist',
  EISDIR: 'is a folder',
  EACCES: 'may not be read',
};
