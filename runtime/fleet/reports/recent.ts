/**
 * Parses the recent calls in a pod's report. Any code in the pod could have written the report, so every value is
 * validated and truncated.
 */

import {
  type CallFailure,
  type CallFault,
  faultKinds,
  latencyBoundsMs,
  type RecentCalls,
  recentLimits,
} from '../../api/recent-calls.ts';
import { isObject, type JsonRecord } from '../../encoding/json.ts';
import { directionOf, isCount, maxDescriptionLength, reasonOf, textOf, timeOf } from './values.ts';

/** Returns undefined if the sidecar's release does not report recent calls. Malformed rows and members are skipped. */
export function readRecent(list: unknown): readonly RecentCalls[] | undefined {
  if (!Array.isArray(list)) return undefined;
  return list.slice(0, recentLimits.rows).flatMap((row: unknown) => (isObject(row) ? (rowOf(row) ?? []) : []));
}

function rowOf(row: JsonRecord): RecentCalls | undefined {
  const { succeeded, failed, refused, latency, fault, intermittent } = row;
  const [direction, target] = [directionOf(row), textOf(row['target'])];
  if (direction === undefined || target === undefined) return undefined;
  if (!isCount(succeeded) || !isCount(failed) || !isCount(refused)) return undefined;
  return {
    direction,
    target: direction === 'inbound' ? '' : target,
    succeeded,
    failed,
    refused,
    latency: Array.isArray(latency) && latency.every(isCount) ? latency.slice(0, latencyBoundsMs.length) : [],
    succeededAt: momentOf(row['succeededAt']),
    fault: isObject(fault) ? faultOf(fault) : undefined,
    intermittent: isObject(intermittent) ? failureOf(intermittent) : undefined,
  };
}

function faultOf(raw: JsonRecord): CallFault | undefined {
  const { count, users } = raw;
  const [failure, since, lastAt] = [failureOf(raw), momentOf(raw['since']), momentOf(raw['lastAt'])];
  if (failure === undefined || since === undefined || lastAt === undefined) return undefined;
  if (!isCount(count) || !isCount(users)) return undefined;
  return { ...failure, count, users, since, lastAt, isCurrent: raw['isCurrent'] === true };
}

function failureOf(raw: JsonRecord): CallFailure | undefined {
  const { code } = raw;
  const [kind, reason] = [faultKinds.find((each) => each === raw['kind']), reasonOf(raw)];
  if (kind === undefined || reason === undefined || !isCount(code)) return undefined;
  const [method = '', description] = [textOf(raw['method'], 16), textOf(raw['description'], maxDescriptionLength)];
  return { kind, code, reason, method, isPersonal: raw['isPersonal'] === true, description };
}

/** Normalizes a timestamp, so that timestamps can be compared as strings. */
function momentOf(value: unknown): string | undefined {
  const atMs = timeOf(value);
  return atMs === undefined ? undefined : new Date(atMs).toISOString();
}
