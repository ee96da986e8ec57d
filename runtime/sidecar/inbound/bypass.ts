/**
 * Decides which inbound requests need no token ("bypass"): reads of the configured open paths, the pod's own probes,
 * and its agent card.
 */

import { Type } from 'typebox';
import {
  BypassPaths,
  defaultBypassPaths,
  globViolations,
  matcherOf,
  plainForm,
} from '../../config/schema/bypass-paths.ts';
import { readJsonSetting, type Setting } from '../json-setting.ts';

/** An HTTP probe of the pod. Both the port and the path, including its query, must match exactly. */
export interface Probe {
  readonly port: number;
  readonly path: string;
}

/**
 * A `bypass` path needs no token, and a `protected` path needs one. A path is `refused` if servers disagree about its
 * meaning, and `why` explains that to the caller.
 */
export type PathAccess =
  | { readonly kind: 'bypass' }
  | { readonly kind: 'protected' }
  | { readonly kind: 'refused'; readonly why: string };

export interface BypassRequest {
  readonly method: string;
  /** The path as it was sent, including the query. */
  readonly path: string;
  /** The original destination port of the connection. */
  readonly port: number | undefined;
}

/** Only safe methods bypass, so opening `/` does not open POST `/`. */
const readingMethods: readonly string[] = ['GET', 'HEAD', 'OPTIONS'];

/** The path of a gRPC health probe, the only kind of probe that uses POST. */
const grpcHealth = '/grpc.health.v1.Health/Check';

const bypass: PathAccess = { kind: 'bypass' };
const isProtected: PathAccess = { kind: 'protected' };

/**
 * In a glob, `*` matches part of a segment or a whole non-empty segment, and a trailing `/*` matches any depth. The
 * globs must have passed `globProblem`.
 *
 * Only a plain path bypasses. It has no dot segments, empty segments, `;` parameters or double escapes, and contains
 * only printable ASCII. It must match both as sent and after decoding, so that it stays within the glob however a
 * server decodes or normalises it.
 *
 * `cardPath` is open on every port, and its query must match exactly.
 */
export function createBypass(
  globs: readonly string[],
  probes: readonly Probe[],
  cardPath?: string,
): (request: BypassRequest) => PathAccess {
  const matchers = globs.map(matcherOf);
  const open = new Set(probes.map(({ port, path }) => `${port} ${path}`));
  return ({ method, path, port }) => {
    const sent = withoutQuery(path);
    const why = ambiguity(sent);
    if (why !== undefined) return { kind: 'refused', why };
    if (!mayBypass(method, sent)) return isProtected;
    const decoded = plainForm(sent);
    if (decoded === undefined) return isProtected;
    if (open.has(`${port} ${path}`)) return bypass;
    const isOpen = path === cardPath || matchers.some((matches) => matches(sent) && matches(decoded));
    return isOpen && method !== 'POST' ? bypass : isProtected;
  };
}

const withoutQuery = (path: string): string => path.split('?', 1)[0] ?? '';

const mayBypass = (method: string, path: string): boolean =>
  readingMethods.includes(method) || (method === 'POST' && path === grpcHealth);

/** Patterns in a path that servers interpret differently. The first match is reported. */
const ambiguities: readonly (readonly [RegExp, string])[] = [
  [/\\|%5c/i, 'the path contains a backslash'],
  [/%2f/i, 'the path contains an escaped slash (%2F)'],
  [/%(?![0-9a-f]{2})/i, 'the path contains a "%" that is not followed by two hex digits'],
  // oxlint-disable-next-line no-control-regex -- they are what is looked for
  [/[\x00-\x20\x7f#]|%[01][0-9a-f]|%7f/i, 'the path contains a space, a "#" or a control character'],
];

function ambiguity(path: string): string | undefined {
  return ambiguities.find(([pattern]) => pattern.test(path))?.[1];
}

const probesSchema = Type.Array(
  Type.Object({
    port: Type.Integer({ minimum: 1, maximum: 65_535 }),
    path: Type.String({ minLength: 1, maxLength: 1024 }),
  }),
  { maxItems: 64 },
);

/** Parses `BYPASS_PATHS`, a JSON list of globs that replaces the defaults. An empty list opens no path. */
export function readBypassPaths(text: string | undefined): Setting<readonly string[]> {
  return readJsonSetting<readonly string[]>('BYPASS_PATHS', text, {
    schema: BypassPaths,
    empty: defaultBypassPaths,
    rules: globViolations,
  });
}

/**
 * Parses `PROBES`, a JSON list of `{port, path}`. A path that is not plain (see `createBypass`) is accepted here, but
 * the kubelet's requests for it are refused.
 */
export function readProbes(text: string | undefined): Setting<readonly Probe[]> {
  return readJsonSetting<readonly Probe[]>('PROBES', text, {
    schema: probesSchema,
    empty: [],
    rules: (probes) =>
      probes.flatMap((probe, index) =>
        (['port', 'path'] as const)
          .filter((key) => probe[key] === undefined)
          .map((key) => ({ path: `[${index}].${key}`, message: 'is missing' })),
      ),
  });
}
