/**
 * Parses a sidecar's health report into a list of failed checks. The operator gets the report from `/readyz?verbose` or
 * from the stream.
 */

import { isObject, member } from '../encoding/json.ts';
import { plainText } from '../encoding/plain-text.ts';

export interface FailedCheck {
  /** The name of the check, such as `spiffe-identity` or `issuer-keys`. docs/reference/sidecar.md lists them. */
  readonly check: string;
  /** The sidecar's explanation, without a full stop. */
  readonly says: string;
  /** Whether this failure keeps the pod from being ready. */
  readonly isBlocking: boolean;
}

/**
 * The topic of the stream message in which a sidecar sends its health report. Older releases neither send nor read it.
 */
export const healthTopic = 'health';

const maxFailedChecks = 8;
const maxMessageLength = 500;

/**
 * Returns each failed check once, with the blocking checks first. Returns undefined if the value is not a health
 * report.
 */
export function readFailedChecks(report: unknown): readonly FailedCheck[] | undefined {
  const [checks, degraded] = [member(report, 'checks'), member(report, 'degraded')];
  if (!Array.isArray(checks)) return undefined;
  const blocking = checks.flatMap((line: unknown) => failedCheckOf(line, true) ?? []);
  const others = Array.isArray(degraded) ? degraded.flatMap((line: unknown) => failedCheckOf(line, false) ?? []) : [];
  const reported = new Set(blocking.map(({ check }) => check));
  return [...blocking, ...others.filter(({ check }) => !reported.has(check))].slice(0, maxFailedChecks);
}

/** Parses a health report from the stream. Returns undefined for any other message. */
export function readHealth(message: unknown): readonly FailedCheck[] | undefined {
  return member(message, 'topic') === healthTopic ? readFailedChecks(member(message, 'health')) : undefined;
}

function failedCheckOf(line: unknown, isBlocking: boolean): FailedCheck | undefined {
  if (!isObject(line) || line['ok'] !== false) return undefined;
  const { name, reason } = line;
  if (typeof name !== 'string') return undefined;
  const says = typeof reason === 'string' ? withoutAge(plainText(reason, maxMessageLength)) : '';
  return { check: plainText(name, 64), says, isBlocking };
}

/** Removes the age from a message, because it would otherwise change the AgentRuntime's status every minute. */
function withoutAge(text: string): string {
  return text.replace(/\bare \d+ min old\b/, 'grow old');
}
