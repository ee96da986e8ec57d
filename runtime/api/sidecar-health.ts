/** The failed checks of a sidecar, as the operator reads them from `/readyz?verbose` and from the stream. */

import { isObject, member } from '../encoding/json.ts';
import { plainText } from '../encoding/plain-text.ts';

export interface FailedCheck {
  /** As `docs/reference/sidecar.md` names it: `spiffe-identity`, `issuer-keys`. */
  readonly check: string;
  /** A sentence without a full stop. */
  readonly says: string;
  /** It keeps the pod from being ready. */
  readonly isBlocking: boolean;
}

/** The topic of the message in which a sidecar sends its health report. Earlier releases neither send nor read it. */
export const healthTopic = 'health';

const maxFailedChecks = 8;
const longest = 500;

/** Each failed check once, those that keep the pod from being ready first. Undefined if this is no health report. */
export function readFailedChecks(report: unknown): readonly FailedCheck[] | undefined {
  const [checks, degraded] = [member(report, 'checks'), member(report, 'degraded')];
  if (!Array.isArray(checks)) return undefined;
  const blocking = checks.flatMap((line: unknown) => failedCheckOf(line, true) ?? []);
  const others = Array.isArray(degraded) ? degraded.flatMap((line: unknown) => failedCheckOf(line, false) ?? []) : [];
  const reported = new Set(blocking.map(({ check }) => check));
  return [...blocking, ...others.filter(({ check }) => !reported.has(check))].slice(0, maxFailedChecks);
}

/** Undefined for any other message of the stream. */
export function readHealth(message: unknown): readonly FailedCheck[] | undefined {
  return member(message, 'topic') === healthTopic ? readFailedChecks(member(message, 'health')) : undefined;
}

function failedCheckOf(line: unknown, isBlocking: boolean): FailedCheck | undefined {
  if (!isObject(line) || line['ok'] !== false) return undefined;
  const { name, reason } = line;
  if (typeof name !== 'string') return undefined;
  const says = typeof reason === 'string' ? withoutAge(plainText(reason, longest)) : '';
  return { check: plainText(name, 64), says, isBlocking };
}

/** Removes the age, which would change the report every minute. */
function withoutAge(text: string): string {
  return text.replace(/\bare \d+ min old\b/, 'grow old');
}
