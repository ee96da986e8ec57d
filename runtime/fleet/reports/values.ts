/** Validates the individual values in a pod's report. The functions return undefined or false for an invalid value. */

import type { AuditLine } from '../../api/activity.ts';
import type { JsonRecord } from '../../encoding/json.ts';
import { plainText } from '../../encoding/plain-text.ts';

export const maxTextLength = 256;
/** A description may be longer than other texts, because truncating it would cut off the remedy at its end. */
export const maxDescriptionLength = 512;
const maxCount = 1e12;

export function directionOf({ direction }: JsonRecord): AuditLine['direction'] | undefined {
  return direction === 'inbound' || direction === 'outbound' ? direction : undefined;
}

export function reasonOf({ reason }: JsonRecord): string | undefined {
  return typeof reason === 'string' && /^[a-z][a-z0-9_-]{0,39}$/.test(reason) ? reason : undefined;
}

export function isCount(value: unknown): value is number {
  return typeof value === 'number' && Number.isInteger(value) && value >= 0 && value <= maxCount;
}

export function timeOf(value: unknown): number | undefined {
  const atMs =
    typeof value === 'string' && /^\d{4}-[\d-]{5}T[\d:.]{8,18}Z$/.test(value) ? Date.parse(value) : Number.NaN;
  return Number.isNaN(atMs) ? undefined : atMs;
}

export function textOf(value: unknown, maxLength = maxTextLength): string | undefined {
  if (typeof value !== 'string') return undefined;
  return value.length <= maxLength && /^[ -~]*$/.test(value) ? value : plainText(value, maxLength);
}
