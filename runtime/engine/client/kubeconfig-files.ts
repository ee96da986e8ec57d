/** Finds a context, its cluster and its user in one kubeconfig or in the files of `KUBECONFIG`. */

import { readFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { delimiter, join } from 'node:path';
import { parseKubeconfig } from '../../encoding/kubeconfig-text.ts';
import { errorCode, sentenceOf } from '../../process/errors.ts';
import { InvalidKubeconfig } from '../errors.ts';
import { Section } from './kubeconfig-section.ts';

export type Environment = Readonly<Record<string, string | undefined>>;

export interface KubeconfigSource {
  /** One file. Default: the files of `KUBECONFIG`, else `~/.kube/config`. */
  readonly path?: string | undefined;
  /** The text of a kubeconfig, instead of a file. */
  readonly text?: string | undefined;
  /** Default: the current context. */
  readonly context?: string | undefined;
  /** Default: the context's cluster. */
  readonly cluster?: string | undefined;
  /** The environment, which supplies `KUBECONFIG` and the proxy variables and is passed to login plugins. */
  readonly env: Environment;
}

export interface Context {
  readonly name: string;
  readonly namespace: string | undefined;
  /** The server's URL, without a trailing slash. */
  readonly server: string;
  readonly cluster: Section;
  /** An empty section if the context needs no user. */
  readonly user: Section;
}

/**
 * Merges the files as kubectl does. The first file that sets the current context, or has an entry of a given name,
 * wins. Entries from different files are never combined.
 */
export function readContext(source: KubeconfigSource): Context {
  const files = readFiles(source);
  const name = source.context || files.map((file) => file.text('current-context')).find(Boolean);
  const context = entryOf(files, 'context', name);
  if (name === undefined || context === undefined) throw noContext(files, name, source);
  const cluster = entryOf(files, 'cluster', source.cluster || context.text('cluster'));
  if (cluster === undefined) throw missing(context, 'cluster');
  const server = serverOf(cluster);
  const user = entryOf(files, 'user', context.text('user'));
  if (user === undefined && context.text('user') !== undefined && server.startsWith('https:'))
    throw missing(context, 'user');
  const nobody = new Section(context.file, context.place, {});
  return { name, namespace: context.text('namespace'), server, cluster, user: user ?? nobody };
}

/** Skips files that do not exist, but throws if none exists. */
function readFiles({ path, text, env }: KubeconfigSource): readonly Section[] {
  if (text !== undefined) return [new Section('(given as text)', '', parseKubeconfig(Buffer.from(text)))];
  const listed = path ? [path] : (env['KUBECONFIG'] ?? '').split(delimiter).filter(Boolean);
  const paths = listed.length > 0 ? [...new Set(listed)] : [join(homedir(), '.kube', 'config')];
  const unusable = (what: string, cause: unknown) =>
    new InvalidKubeconfig(`kubeconfig ${what} cannot be used: ${sentenceOf(cause)}; pass another with --kubeconfig`, {
      cause,
    });
  let absence: unknown;
  const files = paths.flatMap((file) => {
    try {
      return [new Section(file, '', parseKubeconfig(readFileSync(file)))];
    } catch (cause) {
      if (errorCode(cause) !== 'ENOENT') throw unusable(file, cause);
      absence ??= cause;
      return [];
    }
  });
  if (files.length === 0) throw unusable(paths.join(delimiter), absence);
  return files;
}

function entryOf(files: readonly Section[], kind: string, name: string | undefined): Section | undefined {
  if (name === undefined) return undefined;
  for (const file of files) {
    const [entry, second] = file.sections(`${kind}s`).filter((each) => each.text('name') === name);
    if (second !== undefined) throw file.error(`two ${kind}s are named ${name}: remove or rename one`);
    const place = `${kind} ${name}`;
    if (entry !== undefined) return entry.section(kind, place) ?? new Section(file.file, place, {});
  }
  return undefined;
}

function noContext(files: readonly Section[], name: string | undefined, { context }: KubeconfigSource): Error {
  const names = new Set(files.flatMap((file) => file.sections('contexts').flatMap((each) => each.text('name') ?? [])));
  const where = files.map(({ file }) => file).join(delimiter);
  const choice = context ? 'choose one of these, or add the file that has it to KUBECONFIG' : 'pass --context';
  const advice = names.size === 0 ? 'none; pass another with --kubeconfig' : `${[...names].join(', ')}; ${choice}`;
  return new InvalidKubeconfig(`kubeconfig ${where} has no context ${name ?? '(none is current)'}: it has ${advice}`);
}

function missing(context: Section, kind: string): Error {
  const name = context.text(kind);
  const advice = name === undefined ? 'name one' : `add ${name} to ${kind}s, or the file that has it to KUBECONFIG`;
  return context.error(`its ${kind} is missing: ${advice}`);
}

/** For kubectl a host and port without a scheme mean plain HTTP. */
function serverOf(cluster: Section): string {
  const text = cluster.text('server') ?? '';
  const url = URL.parse(text.includes('://') ? text : `http://${text}`);
  if (url === null || !/^https?:$/.test(url.protocol))
    throw cluster.error('server must be a URL such as https://api.example.com:6443');
  return `${url.origin}${url.pathname}`.replace(/\/+$/, '');
}
