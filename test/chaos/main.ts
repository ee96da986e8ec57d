/** `npm run chaos`: harms two operators and their API server at random, or with `--node` a whole cluster under steady calls. */

import { randomInt } from 'node:crypto';
import { mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { parseArgs } from 'node:util';
import { runChaos } from './run.ts';

const usage = `usage: npm run chaos -- [--minutes N] [--runtimes N] [--seed N]
       npm run chaos -- --node [--minutes N | --rounds N] [--seed N,…] [--keep-going] [--keep]

  --minutes     how long there is harm (default 10); with --node, for each seed
  --runtimes    AgentRuntimes at most (default 100)
  --seed        what is chosen at random follows from it (default: random, and printed); with --node, several run in turn
  --node        run on a real node, with sidecars, Keycloak and steady callers; needs root on Linux
  --rounds      play so many rounds of each seed, however long they take
  --keep-going  go on after a round has failed
  --keep        leave the lab "chaos" up, or use the one that was left, with the images that it has

Without --node, two operators and their API server are harmed, and no pod runs.

With --node, each round mixes user actions (edit, roll out, scale, evict, quarantine, release, withdraw or grant an audience,
restore, upgrade) with faults (Keycloak, the API server or the operator away, a broken ConfigMap, a killed sidecar). It checks that

  - no call without a valid token reaches an application, except on open paths;
  - a closed agent stays closed, and a withdrawn audience stays withdrawn;
  - no call to an agent with two replicas fails, unless a documented limit explains it;
  - a minute after the last fault, rossoctl status agrees with what callers see.

A failed round prints its seed, its steps, the offending calls and the command that repeats it, and saves logs, events and statuses.
The seed fixes the steps, but not their exact timing. The summary counts the calls that each limit has excused, and shows the
memory of the operator and of a sidecar that is never restarted.

Exit code 0: everything converged and every invariant holds. 1: not so, with a line for each complaint.
`;

function positive(text: string, flag: string): number {
  const number = Number(text);
  if (!(number > 0)) throw new Error(`--${flag}: a number above 0 is expected, not ${JSON.stringify(text)}`);
  return number;
}

const started = performance.now();

function say(line: string): void {
  process.stdout.write(`${((performance.now() - started) / 1000).toFixed(0).padStart(4)} s  ${line}\n`);
}

function readCommandLine() {
  return parseArgs({
    options: {
      minutes: { type: 'string', default: '10' },
      runtimes: { type: 'string' },
      seed: { type: 'string', default: String(randomInt(1, 2 ** 31)) },
      node: { type: 'boolean' },
      rounds: { type: 'string' },
      'keep-going': { type: 'boolean' },
      keep: { type: 'boolean' },
      help: { type: 'boolean', short: 'h' },
    },
  }).values;
}

async function onNode(values: ReturnType<typeof readCommandLine>): Promise<number> {
  if (values.runtimes !== undefined) throw new Error('--runtimes does not go with --node, whose fleet is fixed');
  const seeds = values.seed.split(',').map((seed) => positive(seed, 'seed'));
  const length =
    values.rounds === undefined
      ? { rounds: Infinity, seedMs: positive(values.minutes, 'minutes') * 60_000 }
      : { rounds: positive(values.rounds, 'rounds'), seedMs: Infinity };
  const { startEmptyNode } = await import('../node-cluster/node-bed.ts');
  const { runOnNode, summaryOf, usualPatience: patience } = await import('./node/run.ts');
  const folder = mkdtempSync(path.join(tmpdir(), 'rossoctl-chaos-'));
  say(`seed ${seeds.join(',')}; evidence and samples of memory go to ${folder}`);
  const node = await startEmptyNode(values.keep === true ? 'chaos' : undefined);
  const stop = async (): Promise<void> => {
    if (values.keep === true) say('the lab stays up; end it with: npm run lab -- down --name chaos');
    else await node.stop();
  };
  for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, () => void stop().finally(() => process.exit(1)));
  try {
    const goesOn = values['keep-going'] === true;
    const result = await runOnNode(node, { seeds, ...length, goesOn, patience, folder, say });
    process.stdout.write(`\n${summaryOf(result)}\n`);
    return result.failures.length === 0 ? 0 : 1;
  } finally {
    await stop();
  }
}

async function main(): Promise<number> {
  const values = readCommandLine();
  if (values.help === true) {
    process.stdout.write(usage);
    return 0;
  }
  if (values.node === true) return onNode(values);
  const stray = (['rounds', 'keep-going', 'keep'] as const).find((flag) => values[flag] !== undefined);
  if (stray !== undefined) throw new Error(`--${stray} needs --node`);
  const seed = positive(values.seed, 'seed');
  const minutes = positive(values.minutes, 'minutes');
  say(`seed ${seed}`);
  const result = await runChaos({
    seed,
    runtimes: positive(values.runtimes ?? '100', 'runtimes'),
    harmMs: minutes * 60_000,
    longestMs: 25_000,
    convergeMs: 240_000,
    say,
  });
  const listed = (counts: ReadonlyMap<string, number>): string =>
    [...counts].map(([what, times]) => `${what} ${times}`).join(', ');
  process.stdout.write(`\nfaults: ${listed(result.faults)}\nchanges: ${listed(result.acts)}\n`);
  process.stdout.write(`operator processes started: ${result.starts}; writes: ${result.writes}\n`);
  for (const complaint of result.complaints) process.stdout.write(`WRONG: ${complaint}\n`);
  process.stdout.write(result.complaints.length === 0 ? `converged, seed ${seed}\n` : `not converged, seed ${seed}\n`);
  return result.complaints.length === 0 ? 0 : 1;
}

process.exit(await main());
