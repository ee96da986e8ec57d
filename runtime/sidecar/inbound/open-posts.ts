/** Recognises a POST to a path that the workload has opened for webhooks, such as A2A push notifications. */

import type { RequestHead } from '../decision.ts';

/** With any of these headers, a server may treat a POST as another kind of request. */
const overrides = ['upgrade', 'x-http-method', 'x-http-method-override', 'x-method-override'];

/**
 * The path must be exactly one of `paths`. They contain no escapes, parameters or dot segments, so every server reads
 * them the same way. Any query is allowed, because webhook URLs often name their task in it.
 */
export function isOpenPost({ method, path, values }: RequestHead, paths: readonly string[]): boolean {
  if (method !== 'POST' || paths.length === 0) return false;
  return paths.includes(path.split('?', 1)[0] ?? '') && overrides.every((name) => values(name).length === 0);
}
