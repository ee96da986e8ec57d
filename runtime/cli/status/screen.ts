/**
 * Formats the agents' states as the text output of `rossoctl status`. Errors come first, then waiting agents, then
 * warnings.
 */

import { remedyParts } from '../../api/manual.ts';
import { type AgentState, type PodNumbers, states, type Trouble } from '../../diagnosis/agent-state.ts';
import { withoutMarkdown } from '../../diagnosis/meanings/meanings.ts';
import { plainText } from '../../encoding/plain-text.ts';
import { counted } from '../../encoding/sentence.ts';
import { columns } from '../columns.ts';
import { callRows } from './calls-table.ts';

/** Add new columns at the end, here and in `cellsOf`, because scripts rely on their positions. */
const header = [
  'NAMESPACE',
  'NAME',
  'TYPE',
  'TARGET',
  'PHASE',
  'READY',
  'CURRENT',
  'OTHER',
  'BARE',
  'PODS-READY',
  'STATE',
] as const;
/** Beyond this many rows, only agents in error or waiting are listed. The others are counted. */
const maxRows = 40;
const operatorAway =
  'No operator is running: conditions may be out of date, and new pods of agents may be refused. See why: rossoctl doctor';
const maxTroubleLength = 1_000;

export interface ScreenOptions {
  readonly unread: readonly string[];
  /** Sentences that say which troubles cannot be seen, and why. */
  readonly unseen?: readonly string[];
  /** Workloads that wait for their AgentRuntime. */
  readonly heldBack?: readonly { readonly message: string }[];
  readonly isOperatorAway?: boolean;
  /** Why the API server cannot call an operator. */
  readonly webhookFailures?: readonly string[];
  readonly now: Date;
}

/**
 * CURRENT counts pods that match what a new pod would get, OTHER pods with other settings, and BARE pods without
 * sidecars.
 */
export function screen(
  agents: readonly AgentState[],
  { unread, unseen = [], heldBack = [], isOperatorAway, webhookFailures = [], now }: ScreenOptions,
): readonly string[] {
  const failures = [...webhookFailures, ...heldBack.map(({ message }) => message)].map((message) =>
    plainText(message, maxTroubleLength),
  );
  const away = isOperatorAway === true ? [operatorAway, ...failures] : failures;
  if (agents.length === 0) return [...away, 'There are no AgentRuntimes.'];
  const of = Map.groupBy(agents, ({ state }) => state);
  const sorted = states.flatMap((state) => of.get(state) ?? []);
  const count = (state: AgentState['state']) => of.get(state)?.length ?? 0;
  const shown = sorted.slice(0, Math.max(maxRows, count('error') + count('waiting')));
  return [
    ...table(shown, now),
    ...moreLine(shown),
    ...hiddenLines(sorted.slice(shown.length)),
    ...callsTable(shown),
    ...hintLine(shown),
    ...unseen.map((sentence) => plainText(sentence, maxTroubleLength)),
    ...unread.map((kind) => `${kind} cannot be read: BARE leaves out their pods from before the enrolment`),
    ...away,
    summary(agents),
  ];
}

/**
 * The CLIENT-ID column appears only if an agent has a client. Users copy its values, so it is not cut to the column
 * width.
 */
function table(agents: readonly AgentState[], now: Date): readonly string[] {
  const hasClients = agents.some(({ clientId }) => clientId !== undefined);
  const rows = [header, ...agents.map(cellsOf)];
  const line = columns(rows);
  const width = rows.reduce((max, cells) => Math.max(max, line(cells).length), 0);
  const row = (cells: readonly string[], clientId = '-') =>
    hasClients ? `${line(cells).padEnd(width)}  ${plainText(clientId, 300)}` : line(cells);
  return [
    row(header, 'CLIENT-ID'),
    ...agents.flatMap((agent) => [
      row(cellsOf(agent), agent.clientId),
      ...agent.troubles.flatMap((trouble) => [troubleLine(trouble, now), ...remedyLines(trouble)]),
    ]),
  ];
}

function cellsOf({ namespace, name, type, target, phase, ready, pods, state }: AgentState): readonly string[] {
  const counts = [pods.current, pods.other, pods.bare].map(String);
  return [namespace, name, type, `${target.kind}/${target.name}`, phase, ready, ...counts, readyText(pods), state];
}

function readyText({ ready, wanted }: PodNumbers): string {
  return ready === undefined || wanted === undefined ? '-' : `${ready}/${wanted}`;
}

function troubleLine({ severity, type, reason, message, since }: Trouble, now: Date): string {
  const named = type === undefined ? '' : `${type} (${reason})${durationText(since, now)}: `;
  const line = plainText(`${named}${message}`, maxTroubleLength + 1);
  return `  ${severity === 'note' ? '-' : '!'} ${line}`;
}

/** Formats a remedy. Its snippet to paste is never truncated, and keeps its line breaks and indentation. */
function remedyLines({ remedy }: Trouble): readonly string[] {
  if (remedy === undefined) return [];
  const { text, paste } = remedyParts(remedy);
  const pasted = paste?.split('\n').map((line) => `      ${line.replaceAll(/\p{C}/gu, '')}`) ?? [];
  return [`    To do: ${plainText(withoutMarkdown(text), maxTroubleLength)}`, ...pasted];
}

function callsTable(agents: readonly AgentState[]): readonly string[] {
  const rows = callRows(agents);
  return rows.length === 0 ? [] : ['', 'Calls of the last five minutes:', ...rows.map(columns(rows, 60)), ''];
}

const units: readonly (readonly [name: string, minutes: number])[] = [
  ['days', 1_440],
  ['h', 60],
  ['min', 1],
];

/** Returns text such as ` for 11 min`, or an empty string for less than a minute. */
function durationText(since: string | undefined, now: Date): string {
  const minutes = (now.getTime() - Date.parse(since ?? '')) / 60_000;
  const [name, each] = units.find(([, least]) => minutes >= 2 * least) ?? ['min', 1];
  return minutes >= 1 ? ` for ${Math.floor(minutes / each)} ${name}` : '';
}

function hiddenLines(hidden: readonly AgentState[]): readonly string[] {
  const healthy = hidden.filter(({ state }) => state === 'ok').length;
  const warned = hidden.length - healthy;
  return [
    ...(warned > 0 ? [`… and ${warned} more with warnings`] : []),
    ...(healthy > 0 ? [`… and ${healthy} more without trouble`] : []),
  ];
}

export function summary(agents: readonly AgentState[]): string {
  const count = (state: AgentState['state']) => agents.filter((agent) => agent.state === state).length;
  const parts = [
    [count('error'), 'in error'],
    [count('waiting'), 'waiting'],
    [count('warning'), 'with warnings'],
  ] as const;
  const troubled = parts.reduce((sum, [number]) => sum + number, 0);
  const named = parts.filter(([number]) => number > 0).map(([number, what]) => `${number} ${what}`);
  return `${counted(agents.length, 'AgentRuntime')}, ${troubled} with trouble${troubled === 0 ? '' : ` (${named.join(', ')})`}`;
}

/** Shows only the first hint, however many agents have one. */
function hintLine(shown: readonly AgentState[]): readonly string[] {
  const hint = shown.find((agent) => agent.hint !== undefined)?.hint;
  return hint === undefined ? [] : [`Hint: ${plainText(hint, maxTroubleLength)}`];
}

/** Suggests `rossoctl help` with a reason that is on the screen. */
function moreLine(shown: readonly AgentState[]): readonly string[] {
  const reason = shown.flatMap(({ troubles }) => troubles).find((trouble) => trouble.reason !== undefined)?.reason;
  return reason === undefined ? [] : [`What a reason means, and what to do: rossoctl help ${reason}`];
}
