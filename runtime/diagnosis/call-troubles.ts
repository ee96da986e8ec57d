/** Decides whether an agent is in trouble because of its calls, from what the sidecars of its running pods report. */

import { conditionOf } from '../api/conditions.ts';
import type { CallFailure, CallFault, RecentCalls } from '../api/recent-calls.ts';
import { severities } from '../features/agent-runtime/conditions/healthy.ts';
import type { Trouble } from './agent-state.ts';
import { causeOf, type Explaining, remedyOf } from './call-causes.ts';
import type { CallReason } from './meanings/calls.ts';

/** So many different users cannot all have a problem of their own. */
const manyUsers = 3;
const maxTroubles = 5;

/** Routes are matched by the host as it is spelt, so each spelling is judged alone. Outbound calls come first, as the likelier cause. */
export function callTroubles(rows: readonly RecentCalls[], explaining: Explaining): readonly Trouble[] {
  const groups = Map.groupBy(rows, ({ direction, target }) => `${direction} ${target}`).values();
  const rank = ({ severity, target }: Trouble) => 2 * severities.indexOf(severity) + (target === undefined ? 1 : 0);
  return [...groups]
    .flatMap((ofPods) => {
      const failures = failuresInARow(ofPods, explaining);
      return (
        lastingTrouble(failures, explaining) ??
        intermittentTrouble(ofPods, explaining) ??
        lastCallNote(failures, explaining) ??
        []
      );
    })
    .sort((a, b) => rank(a) - rank(b))
    .slice(0, maxTroubles);
}

interface Failures {
  readonly row: RecentCalls;
  /** The latest. */
  readonly fault: CallFault;
  readonly count: number;
  readonly since: string;
  readonly isInSomePods: boolean;
}

/** `rows` has one row for each pod that made such calls. Callers are spread over pods, so their failures are added up. */
function failuresInARow(rows: readonly RecentCalls[], explaining: Explaining): Failures | undefined {
  const succeededAt = latest(rows.flatMap((row) => (row.fault === undefined ? (row.succeededAt ?? []) : [])));
  const faults = rows
    .flatMap((row) => (row.fault === undefined || isFixedElsewhere(row, row.fault, explaining) ? [] : [row.fault]))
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

function lastingTrouble(failures: Failures | undefined, explaining: Explaining): Trouble | undefined {
  if (failures === undefined || failures.count < callsNeeded(failures.fault)) return undefined;
  const { row, fault, count, since, isInSomePods } = failures;
  const verb = fault.kind === 'refused' ? 'were refused' : 'failed';
  const sentences = [
    `The last ${count} ${callsOf(row)} ${verb}${isInSomePods ? ' in some of its pods' : ''}: ${causeOf(row, fault, explaining)}.`,
    ...(fault.isCurrent ? [] : ['There has been no call since, so this may be fixed.']),
  ];
  return {
    severity: fault.isCurrent && !isInSomePods && !mayBeIntended(fault) ? 'error' : 'warning',
    ...described(row, fault, explaining),
    reason: reasonOf(row, fault),
    message: sentences.join(' '),
    since,
  };
}

/** Too few calls have failed to call it trouble, but somebody who has just tried one call wants to know why it failed. */
function lastCallNote(failures: Failures | undefined, explaining: Explaining): Trouble | undefined {
  if (failures === undefined) return undefined;
  const { row, fault } = failures;
  if (row.direction === 'inbound' || !fault.isCurrent || fault.isPersonal || mayBeIntended(fault)) return undefined;
  const verb = fault.kind === 'refused' ? 'was refused' : 'failed';
  return {
    severity: 'note',
    ...described(row, fault, explaining),
    reason: reasonOf(row, fault),
    message: `The last call to ${row.target} ${verb}: ${causeOf(row, fault, explaining)}.`,
  };
}

function intermittentTrouble(rows: readonly RecentCalls[], explaining: Explaining): Trouble | undefined {
  const row = rows.find(({ intermittent }) => intermittent !== undefined);
  if (row?.intermittent === undefined) return undefined;
  return {
    severity: 'warning',
    ...described(row, row.intermittent, explaining),
    reason: 'CallsOftenFail' satisfies CallReason,
    message: `Many ${callsOf(row)} fail, while others succeed: ${causeOf(row, row.intermittent, explaining)}.`,
  };
}

function described(row: RecentCalls, failure: CallFailure, explaining: Explaining) {
  const target = row.direction === 'outbound' && { target: row.target };
  return { type: 'Calls', ...target, remedy: remedyOf(row, failure, explaining) };
}

/** A refusal or a 401 repeats until somebody changes something. Other failures also happen by chance, so they need one call more. */
function callsNeeded({ kind, code, isPersonal }: CallFailure): number {
  return !isPersonal && (kind === 'refused' || code === 401) ? 2 : 3;
}

/** A route that denies a host does what it was written for, and an agent may have had its reasons to stop waiting. */
function mayBeIntended({ kind, reason }: CallFailure): boolean {
  return kind === 'abandoned' || (kind === 'refused' && reason === 'denied');
}

/** Some fixes change nothing in this agent's pods, so its sidecars cannot know of them before the next call. */
function isFixedElsewhere({ direction, target }: RecentCalls, fault: CallFault, explaining: Explaining): boolean {
  const isLater = (time = ''): boolean => Date.parse(time) >= Date.parse(fault.lastAt);
  if (direction === 'inbound') return false;
  // The target has been started or replaced since.
  if (fault.kind !== 'refused') return isLater(explaining.readySince(target));
  // The target has given its consent since.
  const granted = conditionOf(explaining.runtime.status, 'AudiencesGranted');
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
