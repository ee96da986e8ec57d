/**
 * The format of the quarantine list, a ConfigMap in the operator's namespace that has one key for each quarantined
 * agent.
 */

import { sha256Hex } from '../encoding/digest.ts';
import { plainText } from '../encoding/plain-text.ts';
import { kubeTime } from '../encoding/time.ts';
import type { ConfigMap } from './kubernetes.ts';

export interface QuarantineEntry {
  readonly key: string;
  readonly namespace: string;
  /** The reason as one line. It is never empty. */
  readonly reason: string;
  /**
   * For example `Deployment/weather`. This workload stays in quarantine even if its AgentRuntime is deleted or replaced
   * by one with another name.
   */
  readonly workload: string | undefined;
}

/** Identifies an agent by its AgentRuntime, its workload, or both. */
export interface QuarantineSubject {
  readonly namespace: string;
  readonly runtime?: string | undefined;
  readonly workload?: { readonly kind: string; readonly name: string } | undefined;
}

const maxKey = 253;
export const maxReason = 300;
const workloadLine = /^workload: *(\S+) *$/m;

/**
 * Returns an agent's key, such as `team1.weather`. A key that is too long for a ConfigMap is truncated and ends in `_`
 * and a hash. That cannot collide with another key, because object names contain no `_`.
 */
export function quarantineKey(namespace: string, runtime: string): string {
  const key = `${namespace}.${runtime}`;
  return key.length <= maxKey ? key : `${key.slice(0, maxKey - 17)}_${sha256Hex(key).slice(0, 16)}`;
}

/**
 * Builds the value for an agent that is quarantined at `now`. The time distinguishes this quarantine from an earlier
 * one with the same reason.
 */
export function quarantineText(reason: string, workload: NonNullable<QuarantineSubject['workload']>, now: Date) {
  return entryText(`${reason} (since ${kubeTime(now)})`, workload);
}

export function entryText(reason: string, { kind, name }: NonNullable<QuarantineSubject['workload']>): string {
  return `${reason}\nworkload: ${kind}/${name}\n`;
}

/** Parses the list and sorts its entries by key. Every key puts an agent in quarantine, whatever its value is. */
export function quarantineEntries(list: ConfigMap | undefined): readonly QuarantineEntry[] {
  const keys = Object.keys({ ...list?.binaryData, ...list?.data }).sort();
  return keys.map((key) => {
    const text = list?.data?.[key] ?? '';
    return {
      key,
      namespace: key.split('.', 1).join(''),
      reason: plainText(text.replace(workloadLine, ''), maxReason) || 'no reason given',
      workload: workloadLine.exec(text)?.[1],
    };
  });
}

/**
 * Returns the entries that quarantine the subject. The entry with its own key comes first, followed by entries that
 * name its workload.
 */
export function entriesFor(
  entries: readonly QuarantineEntry[],
  { namespace, runtime, workload }: QuarantineSubject,
): readonly QuarantineEntry[] {
  const own = runtime === undefined ? undefined : quarantineKey(namespace, runtime);
  const named = workload && `${workload.kind}/${workload.name}`;
  const isOfWorkload = (entry: QuarantineEntry) =>
    named !== undefined && entry.key !== own && entry.namespace === namespace && entry.workload === named;
  return [...entries.filter(({ key }) => key === own), ...entries.filter(isOfWorkload)];
}
