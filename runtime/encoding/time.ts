/** Formats times for Kubernetes objects, and decides when a condition keeps its transition time. */

import { member } from './json.ts';

/** Formats a time as `metav1.Time`, which is RFC 3339 in whole seconds. */
export function kubeTime(at: Date): string {
  return at.toISOString().replace(/\.\d{3}Z$/, 'Z');
}

/**
 * Returns the previous condition's `lastTransitionTime` if the status has not changed. A time in the future is ignored,
 * because another client must have written it.
 */
export function unchangedSince(previous: unknown, status: unknown, now: Date): string | undefined {
  const time = member(previous, 'lastTransitionTime');
  if (typeof time !== 'string' || member(previous, 'status') !== status) return undefined;
  return Date.parse(time) > now.getTime() ? undefined : time;
}
