/**
 * Decides which of several AgentRuntimes or AgentCards with the same target takes precedence. All controllers and
 * webhooks use these functions, because they must agree.
 */

import type { AgentRuntime } from '../api/agent-runtime.ts';
import type { KubeObject } from '../engine/types.ts';

/**
 * Sorts the oldest first, then by uid, and then by name. The name is needed for objects that were read from files,
 * which have neither a timestamp nor a uid.
 */
export function byPrecedence(a: KubeObject, b: KubeObject): number {
  const [left, right] = [sortKey(a), sortKey(b)];
  return Number(left > right) - Number(left < right);
}

/**
 * Returns the object that takes precedence. An object for which `isFallback` is true wins only if all objects are
 * fallbacks.
 */
export function winnerOf<T extends KubeObject>(
  objects: readonly T[],
  isFallback: (object: T) => boolean = () => false,
): T | undefined {
  return objects.toSorted((a, b) => Number(isFallback(a)) - Number(isFallback(b)) || byPrecedence(a, b))[0];
}

/** An AgentRuntime that is being deleted wins only if there is no other. */
export function firstRuntime(runtimes: readonly AgentRuntime[]): AgentRuntime | undefined {
  return winnerOf(runtimes, ({ metadata }) => metadata.deletionTimestamp !== undefined);
}

/** API server timestamps have a fixed format, so they sort correctly as text. */
function sortKey({ metadata: { creationTimestamp = '', uid = '', name = '' } }: KubeObject): string {
  return `${creationTimestamp} ${uid} ${name}`;
}
