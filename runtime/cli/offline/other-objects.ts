/**
 * Describes the input documents that play no part in injection, and detects unsupported kinds that create pods, such as
 * an Argo Rollout.
 */

import type { TargetRef } from '../../api/target-ref.ts';
import { isObject, member } from '../../encoding/json.ts';
import { unsupportedTarget, workloadRows } from '../../workload/kinds.ts';
import type { InputDocument } from '../input/documents.ts';
import { textAt } from '../input/parsed-value.ts';
import { subjectName } from './result.ts';

export interface OtherObject extends TargetRef {
  readonly origin: string;
  readonly namespace: string;
  readonly makesPods: boolean;
  /** The workload whose pod template it copies, as an Argo Rollout does with `workloadRef`. */
  readonly templateFrom: TargetRef | undefined;
}

export function otherObjectOf({ origin, apiVersion, kind, object }: InputDocument, fallback: string): OtherObject {
  const [name, namespace] = [textAt(object, 'metadata', 'name'), textAt(object, 'metadata', 'namespace') || fallback];
  const borrowed = (field: string) => textAt(object, 'spec', 'workloadRef', field);
  const templateFrom =
    kind === 'Rollout' && borrowed('name') !== ''
      ? { apiVersion: borrowed('apiVersion'), kind: borrowed('kind'), name: borrowed('name') }
      : undefined;
  const makesPods = templateFrom !== undefined || hasPodSpec(object);
  return { origin, apiVersion, kind, name, namespace, makesPods, templateFrom };
}

/** Returns one line that counts the objects by kind. */
export function summaryOf(others: readonly OtherObject[]): string {
  const byKind = Map.groupBy(others, ({ kind }) => kind);
  const counted = [...byKind].map(([kind, all]) => (all.length === 1 ? kind : `${kind} (${all.length})`));
  return `${others.length} objects play no part in injection and are skipped: ${counted.join(', ')}; --explain names each`;
}

/**
 * Explains why the object is not printed. `isTargeted` says that an AgentRuntime targets the object or the workload whose
 * template it copies.
 */
export function whyPassedOver(other: OtherObject, isTargeted: boolean): string {
  const { origin, apiVersion, kind, name, namespace, templateFrom } = other;
  if (!other.makesPods && !isTargeted) {
    return `${origin}: ${[apiVersion, kind, name].join(' ').trim()} plays no part in injection and is skipped`;
  }
  const start = `${subjectName(kind, namespace, other)}: not injected (TargetUnsupported)`;
  if (templateFrom !== undefined) {
    const lender = `${templateFrom.kind} ${templateFrom.name}`;
    return `${start}: it copies the template of ${lender}, but its pods are its own and get no sidecars, even if ${lender} is enrolled; run the agent as that ${templateFrom.kind} alone`;
  }
  const served = workloadRows.find((row) => row.kind === kind)?.watch.kind;
  const meant = served === undefined ? '' : `; did you mean ${served.apiVersion} ${served.kind}?`;
  return `${start}: its pods get no sidecars: ${unsupportedTarget(other)}${meant}`;
}

function hasPodSpec(value: unknown): boolean {
  if (Array.isArray(value)) return value.some(hasPodSpec);
  if (!isObject(value)) return false;
  return Array.isArray(member(value, 'spec', 'containers')) || Object.values(value).some(hasPodSpec);
}
