/** `npm run bench`: measures everything in one run, prints it as it goes, and writes the page. */

import { rmSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { stop as stopBundler } from 'esbuild';
import { bundle as bundleOf } from '../../scripts/bundle.ts';
import { makeOwnedDir } from '../lab/owned-dir.ts';
import { BenchUsageError, parseArguments, usage } from './arguments.ts';
import { endAll, endOnSignals, ends } from './cleanup.ts';
import type { Finding } from './figures.ts';
import { watchMachine } from './machine.ts';
import { markdown, missedCount, terminalText } from './report.ts';
import { measureAdmission } from './scenarios/admission.ts';
import { measureCards } from './scenarios/cards.ts';
import { measureChange } from './scenarios/change.ts';
import { measureCli } from './scenarios/cli.ts';
import { measureClients, measureClientsOutage } from './scenarios/clients.ts';
import { reportEnrolment } from './scenarios/enrol.ts';
import { measureFleetPages, measureFleetViews } from './scenarios/fleet-page.ts';
import { measureGrowth } from './scenarios/growth.ts';
import { measureIdle } from './scenarios/idle.ts';
import { measureLarge } from './scenarios/large.ts';
import { measureLive, measureLiveLarge } from './scenarios/live.ts';
import { measurePage } from './scenarios/page.ts';
import { measurePods } from './scenarios/pods.ts';
import { measurePure } from './scenarios/pure.ts';
import { measureReady } from './scenarios/ready.ts';
import { measureRestart } from './scenarios/restart.ts';
import { measureSidecar } from './scenarios/sidecar.ts';
import { measureSidecarChanges } from './scenarios/sidecar-changes.ts';
import { measureSidecarCpu } from './scenarios/sidecar-cpu.ts';
import { measureSidecarMtls } from './scenarios/sidecar-mtls.ts';
import { measureSidecarRules } from './scenarios/sidecar-rules.ts';
import { measureSidecarTelemetry } from './scenarios/sidecar-telemetry.ts';
import { measureStacks } from './scenarios/stacks.ts';
import { measureVerification } from './scenarios/verification.ts';
import { measureWhy } from './scenarios/why.ts';
import { createWorld, type SharedWorld } from './shared-world.ts';

/** In the order in which they run: from admission to idle they share a control plane. */
const scenarios: Readonly<Record<string, (world: SharedWorld) => Promise<Finding>>> = {
  pure: measurePure,
  cli: measureCli,
  page: measurePage,
  'sidecar-rules': measureSidecarRules,
  sidecar: measureSidecar,
  'sidecar-cpu': measureSidecarCpu,
  'sidecar-telemetry': measureSidecarTelemetry,
  'sidecar-mtls': measureSidecarMtls,
  'sidecar-changes': measureSidecarChanges,
  verification: measureVerification,
  admission: measureAdmission,
  pods: measurePods,
  enrol: reportEnrolment,
  change: measureChange,
  restart: (world) => measureRestart(world, () => world.emptyStarts()),
  idle: measureIdle,
  large: measureLarge,
  growth: measureGrowth,
  live: measureLive,
  'live-10000': measureLiveLarge,
  'fleet-views': measureFleetViews,
  'fleet-pages': measureFleetPages,
  why: measureWhy,
  cards: measureCards,
  clients: measureClients,
  'clients-outage': measureClientsOutage,
  stacks: measureStacks,
  ready: measureReady,
};

/** These take too long for a whole run: they run only when `--only` names them. */
const onRequest: readonly string[] = ['live-10000'];

async function main(argv: readonly string[]): Promise<number> {
  const names = Object.keys(scenarios);
  const { only, isQuick, out, authBridge, wantsHelp } = parseArguments(argv, names);
  if (wantsHelp) {
    process.stdout.write(usage(names));
    return 0;
  }
  endOnSignals();
  const begun = performance.now();
  const seconds = (): number => (performance.now() - begun) / 1000;
  const machine = watchMachine();
  const folder = makeOwnedDir('bench-bundle');
  ends(() => Promise.resolve(rmSync(folder, { recursive: true, force: true })));
  const made = await bundleOf('runtime/operator/main.ts', path.join(folder, 'operator.mjs'));
  // Its process would count as somebody else's work.
  await stopBundler();
  const say = (text: string): void => void process.stderr.write(`[${seconds().toFixed(0).padStart(4)} s] ${text}\n`);
  const world = createWorld({ isQuick, authBridge, bundle: made.file, say });
  const findings: Finding[] = [];
  for (const [name, measure] of Object.entries(scenarios)) {
    if (only.length > 0 ? !only.includes(name) : onRequest.includes(name)) continue;
    const finding = await measure(world);
    findings.push(finding);
    process.stdout.write(terminalText(finding));
    if (world.isLastOnBed(name, only)) await world.stopBed();
  }
  await endAll();
  const command = ['npm run bench', ...(argv.length === 0 ? [] : ['--', ...argv])]
    .join(' ')
    .replace(/(--authbridge)[ =]\S+/, '$1 FILE');
  const report = { command, machine: machine.lines(), seconds: seconds(), findings };
  if (out !== undefined) writeFileSync(path.resolve(out), markdown(report));
  process.stdout.write(
    `\n${report.machine.join('\n')}\n${missedCount(findings)} goals missed, ${seconds().toFixed(0)} s${out === undefined ? '' : `, written to ${out}`}\n`,
  );
  return 0;
}

try {
  process.exitCode = await main(process.argv.slice(2));
} catch (error) {
  const isUsage = error instanceof BenchUsageError;
  process.stderr.write(`bench: ${error instanceof Error ? (isUsage ? error.message : error.stack) : String(error)}\n`);
  process.exitCode = isUsage ? 2 : 1;
} finally {
  await endAll();
}
