/**
 * Reads the ranges of user and group IDs that OpenShift assigns to a namespace, and picks the sidecars' IDs from within
 * them.
 */

import type { PodSpec } from '../../api/kubernetes.ts';

export const userRangeAnnotation = 'openshift.io/sa.scc.uid-range';
const groupRangeAnnotation = 'openshift.io/sa.scc.supplemental-groups';
/** The pod annotation that names the SecurityContextConstraints (SCC) that admitted the pod. */
export const sccAnnotation = 'openshift.io/scc';

/** The range includes both `first` and `last`. */
export interface IdRange {
  readonly first: number;
  readonly last: number;
}

export interface IdRanges {
  /** The default SCC gives the first of these IDs to every container that does not set a user. */
  readonly users: IdRange;
  readonly groups: IdRange;
}

/**
 * Parses the annotations of a namespace. Returns undefined if there is no valid range of users, which is the case
 * outside OpenShift.
 */
export function idRangesOf(annotations: Readonly<Record<string, string>> | undefined): IdRanges | undefined {
  const users = rangeIn(annotations?.[userRangeAnnotation]);
  return users && { users, groups: rangeIn(annotations?.[groupRangeAnnotation]) ?? users };
}

const highestId = 2 ** 31 - 1;

/** Parses `FIRST/SIZE` or `FIRST-LAST`. If the text lists several ranges, the first is used. */
function rangeIn(text = ''): IdRange | undefined {
  const [, start, separator, end] = /^\s*(\d+)([/-])(\d+)\s*(?:,|$)/.exec(text) ?? [];
  const first = Number(start);
  const last = Math.min(separator === '/' ? first + Number(end) - 1 : Number(end), highestId);
  return first <= last && last > 0 ? { first, last } : undefined;
}

/**
 * Returns the ranges if they apply to the pod. A pod with its own user namespace has only the IDs up to 65535, so
 * higher ranges do not apply.
 */
export function rangesFor({ hostUsers }: PodSpec, ranges: IdRanges | undefined): IdRanges | undefined {
  return ranges !== undefined && hostUsers === false && ranges.users.last > 65_535 ? undefined : ranges;
}

export interface SidecarIds {
  readonly user: number;
  readonly group: number;
}

/**
 * Returns `uid` (the setting `proxy.uid`) as both user and group. If the namespace has ranges, an ID outside them is
 * mapped into them.
 */
export function sidecarIds(uid: number, ranges: IdRanges | undefined): SidecarIds {
  if (ranges === undefined) return { user: uid, group: uid };
  return { user: within(ranges.users, uid), group: within(ranges.groups, uid) };
}

/** Avoids the first ID of the range, which the application gets, unless the range has no other. */
function within({ first, last }: IdRange, id: number): number {
  if (id > first && id <= last) return id;
  return first === last ? first : first + 1 + ((id - 1) % (last - first));
}
