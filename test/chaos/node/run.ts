/** A chaos run on a node: plays the rounds of each seed on one lab, and judges every call. */

import { mkdirSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import type { LabNode } from '../../node-cluster/node-bed.ts';
import { jsonLines, saveEvidence } from './evidence.ts';
import { judge, type Limit } from './invariants.ts';
import { sampleMemory } from './memory.ts';
import { memoryLines } from './memory-summary.ts';
import { planOf, type Round, roundBack, roundText } from './plan.ts';
import { type Finding, timeText } from './records.ts';
import { play } from './round.ts';
import { type Patience, settle } from './settle.ts';
import { type Stage, startStage } from './stage.ts';

export interface NodeChaosOptions {
  readonly seeds: readonly number[];
  /** A seed starts no further round after so many, or after so long. */
  readonly rounds: number;
  readonly seedMs: number;
  readonly goesOn: boolean;
  readonly patience: Patience;
  /** For the evidence of failures and the samples of memory. */
  readonly folder: string;
  readonly say: (line: string) => void;
}

/** A minute is the invariant's own time, and two minutes are what `rossoctl quarantine` waits by default. */
export const usualPatience: Patience = { statusMs: 60_000, tighteningMs: 120_000, restMs: 300_000 };

export interface NodeChaosResult {
  /** A report for each round that failed. */
  readonly failures: string[];
  /** How often each kind of fault and action was played, and each kind of call was made. */
  readonly counts: Record<'faults' | 'actions' | 'calls', Map<string, number>>;
  readonly excused: Map<Limit, number>;
  memory: readonly string[];
}

interface Run extends NodeChaosOptions {
  readonly stage: Stage;
  readonly result: NodeChaosResult;
}

function count<Key>(counts: Map<Key, number>, keys: readonly Key[]): void {
  for (const key of keys) counts.set(key, (counts.get(key) ?? 0) + 1);
}

export async function runOnNode(node: LabNode, options: NodeChaosOptions): Promise<NodeChaosResult> {
  const { say, folder, patience } = options;
  const stage = await startStage(node, say);
  const counts = { faults: new Map(), actions: new Map(), calls: new Map() };
  const result: NodeChaosResult = { failures: [], counts, excused: new Map(), memory: [] };
  const run = { ...options, stage, result };
  const unready = await settle(stage, { ...patience, statusMs: Infinity });
  // Calls fail until the first pods are ready, but none may reach an application without a token.
  const records = { ...stage.traffic.take(), spans: [] };
  const findings = [...unready, ...judge({ ...records, calls: [] }).findings];
  if (findings.length > 0) {
    const report = ['FAILED before the first round', ...findingLines(findings, 3), `Evidence: ${folder}`].join('\n');
    await saveEvidence(stage, folder, report, records);
    say(report);
    return { ...result, failures: [report] };
  }
  say('the fleet is ready');
  const readyMs = Date.now();
  const samples = sampleMemory(stage);
  for (const seed of options.seeds) {
    if (result.failures.length === 0 || options.goesOn) await playSeed(run, seed, readyMs);
    mkdirSync(folder, { recursive: true });
    writeFileSync(path.join(folder, 'memory.jsonl'), jsonLines(samples));
  }
  return { ...result, memory: memoryLines(samples) };
}

/** Calls that were sent before `readyMs` may have found no pod. */
async function playSeed(run: Run, seed: number, readyMs: number): Promise<void> {
  const { stage, result, say } = run;
  const played: string[] = [];
  const playRound = async (round: Round, number: number): Promise<boolean> => {
    played.push(`round ${number}: ${roundText(round)}`);
    say(`seed ${seed}, ${played.at(-1)}`);
    const steps: string[] = [];
    await stage.renewTokens();
    const outcome = await play(stage, round, run.patience, (line) => steps.push(`${timeText(Date.now())} ${line}`));
    const { calls, arrivals } = stage.traffic.take();
    const records = { calls: calls.filter(({ sentMs }) => sentMs >= readyMs), arrivals, spans: stage.spans };
    const verdict = judge(records);
    count(
      result.counts.faults,
      round.faults.map(({ kind }) => kind),
    );
    count(
      result.counts.actions,
      round.actions.map(({ kind }) => kind),
    );
    count(
      result.counts.calls,
      records.calls.map(({ kind }) => kind),
    );
    count(result.excused, verdict.excused);
    const findings = [...verdict.findings, ...outcome.findings];
    const figures = `${calls.length} calls, ${verdict.excused.length} excused, settled in ${Math.round(outcome.settledMs / 1000)} s`;
    say(`  ${findings.length === 0 ? 'passed' : 'failed'}: ${figures}`);
    if (findings.length === 0) return true;
    const folder = path.join(run.folder, `seed-${seed}-round-${number}`);
    const reportOf = (most: number): string =>
      [
        `FAILED: seed ${seed}, round ${number}`,
        ...findingLines(findings, most),
        'Steps:',
        ...played.map((line) => `  ${line}`),
        ...steps.map((line) => `    ${line}`),
        `Evidence: ${folder}`,
        `Repeat it: npm run chaos -- --node --seed ${seed} --rounds ${Math.max(1, number)}`,
      ].join('\n');
    result.failures.push(reportOf(3));
    say(reportOf(3));
    await saveEvidence(stage, folder, reportOf(Infinity), records);
    return run.goesOn;
  };

  const back = roundBack(stage.wanted);
  if (back.actions.length > 0 && !(await playRound(back, 0))) return;
  const endMs = Date.now() + run.seedMs;
  const plan = planOf(seed);
  for (let number = 1; number <= run.rounds && Date.now() < endMs; number += 1) {
    if (!(await playRound(plan.next().value, number))) return;
  }
}

/** Shows `most` of the lines that differ only in their numbers and ids, so that a frequent failure hides no rare one. */
function findingLines(findings: readonly Finding[], most: number): readonly string[] {
  return findings.flatMap(({ rule, lines }) => [
    `Broken: ${rule}`,
    ...[...Map.groupBy(lines, (line) => line.replaceAll(/[\w-]*\d[\w-]*/g, '')).values()].flatMap((alike) => [
      ...alike.slice(0, most).map((line) => `  ${line}`),
      ...(alike.length > most ? [`  and ${alike.length - most} more like these`] : []),
    ]),
  ]);
}

export function summaryOf({ counts, excused, memory, failures }: NodeChaosResult): string {
  const listed = Object.entries(counts).map(
    ([title, each]) => `${title}: ${[...each].map(([what, times]) => `${what} ${times}`).join(', ')}`,
  );
  return [
    ...listed,
    `failed calls that a documented limit explains:${excused.size === 0 ? ' none' : ''}`,
    ...[...excused].map(([{ page, says }, times]) => `  ${times} by docs/${page}: "${says}"`),
    'memory in MiB, as the median of each five minutes of a process:',
    ...memory.map((line) => `  ${line}`),
    ...failures.map((report) =>
      report
        .split('\n')
        .filter((line) => /^(FAILED|Broken)/.test(line))
        .join('\n  '),
    ),
    failures.length === 0 ? 'every invariant held' : `rounds that failed: ${failures.length}`,
  ].join('\n');
}
