/** The list of closed agents, a ConfigMap in the operator's namespace: its keys and values. */

import { sha256Hex } from '../encoding/digest.ts';
import { plainText } from '../encoding/plain-text.ts';
import { kubeTime } from '../encoding/time.ts';
import type { ConfigMap } from './kubernetes.ts';

export interface QuarantineEntry {
  readonly key: string;
  readonly namespace: string;
  /** One line, never empty. */
  readonly reason: string;
  /** `Deployment/weather`. That workload stays closed when its AgentRuntime is deleted, or replaced by one of another name. */
  readonly workload: string | undefined;
}

/** An AgentRuntime, a workload, or both. */
export interface QuarantineSubject {
  readonly namespace: string;
  readonly runtime?: string | undefined;
  readonly workload?: { readonly kind: string; readonly name: string } | undefined;
}

const maxKey = 253;
export const maxReason = 300;
const workloadLine = /^workload: *(\S+) *$/m;

/** `team1.weather`. A longer one than a ConfigMap takes is cut, and ends in `_` and a hash; no object's name has a `_`. */
export function quarantineKey(namespace: string, runtime: string): string {
  const key = `${namespace}.${runtime}`;
  return key.length <= maxKey ? key : `${key.slice(0, maxKey - 17)}_${sha256Hex(key).slice(0, 16)}`;
}

/** The value for an agent that is closed at `now`. The time tells this quarantine from an earlier one for the same reason. */
export function quarantineText(reason: string, workload: NonNullable<QuarantineSubject['workload']>, now: Date) {
  return entryText(`${reason} (since ${kubeTime(now)})`, workload);
}

export function entryText(reason: string, { kind, name }: NonNullable<QuarantineSubject['workload']>): string {
  return `${reason}\nworkload: ${kind}/${name}\n`;
}

/** Sorted by key. Every key closes, whatever its value. */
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

/** The entries that close the subject, its own first. */
export function entriesClosing(
  entries: readonly QuarantineEntry[],
  { namespace, runtime, workload }: QuarantineSubject,
): readonly QuarantineEntry[] {
  const own = runtime === undefined ? undefined : quarantineKey(namespace, runtime);
  const named = workload && `${workload.kind}/${workload.name}`;
  const isOfWorkload = (entry: QuarantineEntry) =>
    named !== undefined && entry.key !== own && entry.namespace === namespace && entry.workload === named;
  return [...entries.filter(({ key }) => key === own), ...entries.filter(isOfWorkload)];
}
