/** Validates and matches the globs of `identity.bypassPaths`, which lists the paths of an agent that need no token. */

import { Type } from 'typebox';
import { isPartLike } from '../../encoding/wildcard.ts';
import type { Violation } from '../violation.ts';

/**
 * A trailing `*` matches the whole subtree. MCP clients need that to read below `/.well-known/oauth-protected-resource` (RFC 9728)
 * before they have a token.
 */
export const defaultBypassPaths: readonly string[] = ['/.well-known/*', '/healthz', '/readyz', '/livez', '/metrics'];

export const BypassPaths = Type.Array(Type.String({ minLength: 1, maxLength: 256 }), { maxItems: 64 });
/**
 * Percent-decodes a path once. Returns undefined if servers could interpret the path in different ways, for example
 * because it contains `..`, `//`, `;` or double encoding.
 */
export function plainForm(path: string): string | undefined {
  if (!path.startsWith('/') || /[^\x21-\x7e]/.test(path)) return undefined;
  const decoded = path.replaceAll(/%([0-9a-f]{2})/gi, (_, hex: string) =>
    String.fromCharCode(Number.parseInt(hex, 16)),
  );
  // Also rejects segments of dots and spaces, since Windows strips both from the end of a name.
  const isPlain = !/[^\x20-\x7e]|[%;]|\/\/|\/[. ]+(?:\/|$)/.test(decoded);
  return isPlain ? decoded : undefined;
}

/** Returns a function that tests paths against the glob. The glob must have passed `globProblem`. */
export function matcherOf(glob: string): (path: string) => boolean {
  const isSubtree = glob.endsWith('/*');
  const patterns = (isSubtree ? glob.slice(0, -2) : glob).split('/');
  return (path) => {
    const segments = path.split('/');
    const rest = segments.slice(patterns.length);
    const isDeepEnough = isSubtree ? rest.some((segment) => segment !== '') : rest.length === 0;
    return isDeepEnough && patterns.every((pattern, at) => isPartLike(pattern, segments[at] ?? ''));
  };
}

/** Returns the reason why a glob is invalid, or undefined if it is valid. */
export function globProblem(glob: string): string | undefined {
  if (!glob.startsWith('/')) return 'must begin with "/"';
  if (/^\/[^/]*\*/.test(glob) && !/^\/[^/*]/.test(glob)) return 'would open every path; write out the first segment';
  if (glob.includes('**')) return '"**" is not supported; a final "/*" matches everything below';
  if (/[?#%\\;]/.test(glob)) return 'is compared with a path alone: no query, no escapes, no ";"';
  return plainForm(glob) === undefined ? 'must be a plain path: no "//", no "." or "..", printable ASCII' : undefined;
}

/**
 * Checks the rules that the schema cannot express. The paths of the violations are relative to the list, such as `[0]`.
 */
export function globViolations(globs: readonly string[]): readonly Violation[] {
  return globs.flatMap((glob, index): readonly Violation[] => {
    const message = globProblem(glob);
    return message === undefined ? [] : [{ path: `[${index}]`, message: `${JSON.stringify(glob)} ${message}` }];
  });
}
