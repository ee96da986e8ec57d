/** Types and helpers for values parsed from manifests. Such values are not yet validated and may contain bigints. */

import { member } from '../../encoding/json.ts';
import { truncated } from '../../encoding/plain-text.ts';

/** A parsed document. `line` is counted from 1 within the piece of text between two `---` lines. */
export interface ParsedValue {
  readonly value: unknown;
  readonly line: number;
  readonly warnings?: readonly { readonly line: number; readonly message: string }[];
}

/** A parse error. `line` is absent if the message already includes the position. */
export interface ParseViolation {
  readonly problem: string;
  readonly line?: number;
  /** The number of values in the piece before the error. */
  readonly before: number;
}

/** Formats the value as JSON for a message, truncated to 80 characters. */
export function shownValue(value: unknown): string {
  return truncated(JSON.stringify(withoutBigints(value)) ?? String(value), 80);
}

/** Converts bigints to numbers, because the schemas do not accept bigints. */
export function withoutBigints(value: unknown): unknown {
  if (typeof value === 'bigint') return Number(value);
  if (Array.isArray(value)) return value.map(withoutBigints);
  if (typeof value !== 'object' || value === null) return value;
  return Object.fromEntries(Object.entries(value).map(([key, each]) => [key, withoutBigints(each)]));
}

/** Returns the string at a path of an unvalidated value, or an empty string if there is none. */
export function textAt(value: unknown, ...path: readonly string[]): string {
  const found = member(value, ...path);
  return typeof found === 'string' ? found : '';
}
