/** Decides from the sidecars' reports whether an agent's calls are failing often enough to report it as a trouble. */

import { conditionOf } from '../api/conditions.ts';
import type { CallFailure, CallFault, RecentCalls } from '../api/recent-calls.ts';
import { severities } from '../features/agent-runtime/conditions/healthy.ts';
import type { Trouble } from './agent-state.ts';
import { type CallContext, causeOf, remedyOf } from './call-causes.ts';
import type { CallReason } from './meanings/calls.ts';

/**
 * A failure that may be one user's own, such as an expired session, counts against the agent once this many users have
 * it.
 */
const manyUsers = 3;
const maxTroubles = 5;

/**
 * Judges each spelling of a host separately, because routes match the host as it is spelt. Among troubles of equal
 * severity, outbound calls come first, because they are the more likely cause.
 */
export function callTroubles(rows: readonly RecentCalls[], context: CallContext): readonly Trouble[] {
  const groups = Map.groupBy(rows, ({ direction, target }) => `${direction} ${target}`).values();
  const rank = ({ severity, target }: Trouble) => 2 * severities.indexOf(severity) + (target === undefined ? 1 : 0);
  return [...groups]
    .flatMap((ofPods) => {
      const failures = failuresInARow(ofPods, context);
      return (
        lastingTrouble(failures, context) ??
        intermittentTrouble(ofPods, context) ??
        lastCallNote(failures, context) ??
        []
      );
    })
    .sort((a, b) => rank(a) - rank(b))
    .slice(0, maxTroubles);
}

interface Failures {
  readonly row: RecentCalls;
  /** The most recent failure. */
  readonly fault: CallFault;
  readonly count: number;
  readonly since: string;
  readonly isInSomePods: boolean;
}

/**
 * Finds the calls that have failed in a row since the last success in a healthy pod. `rows` has one row for each pod.
 * Calls are spread over the pods, so their failures are added up.
 */
function failuresInARow(rows: readonly RecentCalls[], context: CallContext): Failures | undefined {
  const succeededAt = latest(rows.flatMap((row) => (row.fault === undefined ? (row.succeededAt ?? []) : [])));
  const faults = rows
    .flatMap((row) => (row.fault === undefined || isFixedElsewhere(row, row.fault, context) ? [] : [row.fault]))
    .filter((fault) => fault.lastAt > succeededAt)
    .filter(
      (fault) => !fault.isPersonal || fault.users >= manyUsers || rows.every((row) => row.succeededAt === undefined),
    )
    .toSorted((a, b) => a.lastAt.localeCompare(b.lastAt));
  const [row, fault] = [rows[0], faults.at(-1)];
  const count = faults.reduce((sum, each) => sum + each.count, 0);
  if (row === undefined || fault === undefined) return undefined;
  const since = faults.map((each) => each.since).sort()[0] ?? fault.since;
  return { row, fault, count, since, isInSomePods: succeededAt > since };
}

function lastingTrouble(failures: Failures | undefined, context: CallContext): Trouble | undefined {
  if (failures === undefined || failures.count < callsNeeded(failures.fault)) return undefined;
  const { row, fault, count, since, isInSomePods } = failures;
  const verb = fault.kind === 'refused' ? 'were refused' : 'failed';
  const sentences = [
    `The last ${count} ${callsOf(row)} ${verb}${isInSomePods ? ' in some of its pods' : ''}: ${causeOf(row, fault, context)}.`,
    ...(fault.isCurrent ? [] : ['There has been no call since, so this may be fixed.']),
  ];
  return {
    severity: fault.isCurrent && !isInSomePods && !mayBeIntended(fault) ? 'error' : 'warning',
    ...described(row, fault, context),
    reason: reasonOf(row, fault),
    message: sentences.join(' '),
    since,
  };
}

/**
 * Reports a note when too few calls have failed for a warning. Somebody who has just tried one call still wants to know
 * why it failed.
 */
function lastCallNote(failures: Failures | undefined, context: CallContext): Trouble | undefined {
  if (failures === undefined) return undefined;
  const { row, fault } = failures;
  if (row.direction === 'inbound' || !fault.isCurrent || fault.isPersonal || mayBeIntended(fault)) return undefined;
  const verb = fault.kind === 'refused' ? 'was refused' : 'failed';
  return {
    severity: 'note',
    ...described(row, fault, context),
    reason: reasonOf(row, fault),
    message: `The last call to ${row.target} ${verb}: ${causeOf(row, fault, context)}.`,
  };
}

function intermittentTrouble(rows: readonly RecentCalls[], context: CallContext): Trouble | undefined {
  const row = rows.find(({ intermittent }) => intermittent !== undefined);
  if (row?.intermittent === undefined) return undefined;
  return {
    severity: 'warning',
    ...described(row, row.intermittent, context),
    reason: 'CallsOftenFail' satisfies CallReason,
    message: `Many ${callsOf(row)} fail, while others succeed: ${causeOf(row, row.intermittent, context)}.`,
  };
}

function described(row: RecentCalls, failure: CallFailure, context: CallContext) {
  const target = row.direction === 'outbound' && { target: row.target };
  return { type: 'Calls', ...target, remedy: remedyOf(row, failure, context) };
}

/**
 * Returns how many calls must fail in a row. A refusal or a 401 repeats until somebody changes something. Other
 * failures can happen by chance, so they need one more call.
 */
function callsNeeded({ kind, code, isPersonal }: CallFailure): number {
  return !isPersonal && (kind === 'refused' || code === 401) ? 2 : 3;
}

/**
 * These failures are only warnings: somebody wrote the route that denies the host, and an agent may cancel a call on
 * purpose.
 */
function mayBeIntended({ kind, reason }: CallFailure): boolean {
  return kind === 'abandoned' || (kind === 'refused' && reason === 'denied');
}

/**
 * Whether the cause was probably fixed outside this agent. Its sidecars cannot notice such a fix before the next call.
 */
function isFixedElsewhere({ direction, target }: RecentCalls, fault: CallFault, context: CallContext): boolean {
  const isLater = (time = ''): boolean => Date.parse(time) >= Date.parse(fault.lastAt);
  if (direction === 'inbound') return false;
  // The target has been started or replaced since the last failure.
  if (fault.kind !== 'refused') return isLater(context.readySince(target));
  // The target has allowed this caller since the last failure.
  const granted = conditionOf(context.runtime.status, 'AudiencesGranted');
  return fault.code === 503 && granted?.status === 'True' && isLater(granted.lastTransitionTime);
}

function reasonOf({ direction }: RecentCalls, { kind }: CallFailure): CallReason {
  if (direction === 'inbound') return 'AnswersFailing';
  return kind === 'refused' ? 'CallsRefused' : 'CallsFailing';
}

function callsOf({ direction, target }: RecentCalls): string {
  return direction === 'inbound' ? 'calls with a valid token' : `calls to ${target}`;
}

function latest(times: readonly string[]): string {
  return times.toSorted().at(-1) ?? '';
}
