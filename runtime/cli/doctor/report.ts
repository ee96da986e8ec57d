/**
 * Formats the output of `rossoctl doctor`: one line for each problem, and one line for all passing checks of a group.
 */

import { plainText } from '../../encoding/plain-text.ts';
import type { Finding } from './check.ts';
import type { Row } from './table.ts';

export type Checked = Row & Finding;

export function isOperatorAway(checks: readonly Checked[]): boolean {
  return checks.some(({ id, result }) => result === 'failed' && (id === 'operator-ready' || id === 'leader'));
}

const away =
  'No operator is running. Agents keep their current settings, but no change reaches them, and their status may be out of date.';

export function reportLines(checks: readonly Checked[], isVerbose: boolean): readonly string[] {
  const isAway = isOperatorAway(checks);
  const isFirst = ({ group }: Checked) => Number(isAway && group === 'operator');
  const groups = Map.groupBy(
    checks.toSorted((a, b) => isFirst(b) - isFirst(a)),
    ({ group }) => group,
  );
  const ordered = [...groups.values()].flat();
  const lines = isVerbose ? ordered.map((check) => [check]) : [...Map.groupBy(ordered, lineKey).values()];
  return [...(isAway ? [away, ''] : []), ...lines.map((together) => lineOf(together, isVerbose))];
}

/** Checks with the same key share a line. That includes checks that were skipped for the same reason. */
function lineKey({ id, group, result, message }: Checked): string {
  return `${result} ${{ ok: group, unknown: message, warning: id, failed: id }[result]}`;
}

function lineOf(together: readonly Checked[], isVerbose: boolean): string {
  const { result = '', group = '', message = '' } = together[0] ?? {};
  const ids = together.map(({ id }) => id).join(', ');
  const [subject, said] = result === 'ok' && !isVerbose ? [group, ids] : [ids, plainText(message, 2_000)];
  return `${result.padEnd(7)}  ${subject.padEnd(19)}  ${said}`;
}
