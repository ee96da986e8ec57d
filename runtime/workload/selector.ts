/** Reads, evaluates, compares and formats Kubernetes label selectors. */

import type { LabelSelector } from '../api/kubernetes.ts';
import { canonicalJson } from '../encoding/canonical-json.ts';
import type { Workload } from './workload.ts';

type Labels = Readonly<Record<string, string>>;
type Expression = NonNullable<LabelSelector['matchExpressions']>[number];

/** Returns an empty selector for a kind that has none. */
export function selectorOf({ object }: Workload): LabelSelector {
  return (object as { readonly spec?: { readonly selector?: LabelSelector } }).spec?.selector ?? {};
}

export function isSameSelector(a: LabelSelector | undefined, b: LabelSelector): boolean {
  return a !== undefined && canonicalJson(a) === canonicalJson(b);
}

/** Matches labels in the same way as the API server. An unknown operator matches nothing. */
export function selects({ matchLabels = {}, matchExpressions = [] }: LabelSelector, labels: Labels): boolean {
  return (
    Object.entries(matchLabels).every(([key, value]) => labels[key] === value) &&
    matchExpressions.every((expression) => holds(expression, labels))
  );
}

function holds({ key, operator, values = [] }: Expression, labels: Labels): boolean {
  const value = Object.hasOwn(labels, key) ? labels[key] : undefined;
  switch (operator) {
    case 'In':
      return value !== undefined && values.includes(value);
    case 'NotIn':
      return value === undefined || !values.includes(value);
    case 'Exists':
      return value !== undefined;
    case 'DoesNotExist':
      return value === undefined;
    default:
      return false;
  }
}

/** Whether the selector is empty and so selects every pod of its namespace. */
export function isEverything({ matchLabels = {}, matchExpressions = [] }: LabelSelector): boolean {
  return Object.keys(matchLabels).length === 0 && matchExpressions.length === 0;
}

/**
 * Formats the selector for a list request. Unknown operators are omitted, so the list may return too much and the
 * caller must filter it.
 */
export function selectorText({ matchLabels = {}, matchExpressions = [] }: LabelSelector): string {
  const pairs = Object.entries(matchLabels).map(([key, value]) => `${key}=${value}`);
  return [...pairs, ...matchExpressions.flatMap(requirement)].join(',');
}

function requirement({ key, operator, values = [] }: Expression): readonly string[] {
  switch (operator) {
    case 'In':
      return [`${key} in (${values.join(',')})`];
    case 'NotIn':
      return [`${key} notin (${values.join(',')})`];
    case 'Exists':
      return [key];
    case 'DoesNotExist':
      return [`!${key}`];
    default:
      return [];
  }
}
