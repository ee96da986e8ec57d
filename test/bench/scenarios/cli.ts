/** What one call of `rossoctl` costs, from a checkout and from the npm package, beside a Node that does nothing. */

import { execFileSync, spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { makePackage } from '../../../scripts/package.ts';
import { deploymentYaml, runtimeYaml, stream } from '../../runtime/cli/run-cli.ts';
import { ends } from '../cleanup.ts';
import type { Figure, Finding } from '../figures.ts';
import { ownCpuMs } from '../process-usage.ts';
import type { World } from '../world.ts';

const root = path.resolve(import.meta.dirname, '../../..');
const vector = (file: string): string => path.join(root, 'test/vectors', file);

/** Of answers that need no input, and of those that do. */
const goals = { word: { atMost: 200 }, offline: { atMost: 500 } } as const;

interface Call {
  readonly goal: keyof typeof goals;
  readonly args: readonly string[];
}

/** Writes their input into the folder. */
function calls(folder: string): readonly Call[] {
  const write = (name: string, text: string): string => {
    writeFileSync(path.join(folder, name), text);
    return path.join(folder, name);
  };
  const manifests = write('manifests.yaml', stream(runtimeYaml, deploymentYaml));
  const chain = write(
    'svid.pem',
    ['leaf-p256-ia', 'int-a'].map((name) => readFileSync(vector(`certs/${name}.pem`), 'utf8')).join(''),
  );
  const sign = ['sign', vector('parse/a2a-1.0.json'), '--key', vector('keys/leaf-p256.pem'), '--chain', chain];
  const signed = write(
    'signed.json',
    execFileSync(path.join(root, 'bin/rossoctl.js'), sign, { encoding: 'utf8', stdio: 'pipe' }),
  );
  const trust = [
    '--bundle',
    vector('bundles/root-ec.crt'),
    '--trust-domain',
    'example.org',
    '--now',
    '2026-12-15T12:00:00Z',
  ];
  return [
    { goal: 'word', args: ['--help'] },
    { goal: 'word', args: ['--version'] },
    { goal: 'offline', args: ['inject', '-f', manifests] },
    { goal: 'offline', args: ['explain', '-f', manifests] },
    { goal: 'offline', args: ['verify', signed, ...trust] },
    { goal: 'offline', args: sign },
  ];
}

export async function measureCli(world: World): Promise<Finding> {
  world.say('cli: one call after another');
  const folder = mkdtempSync(path.join(tmpdir(), 'rossoctl-bench-cli-'));
  ends(async () => rmSync(folder, { recursive: true, force: true }));
  const { folder: unpacked } = await makePackage(path.join(folder, 'made'));
  const programs = { checkout: root, package: unpacked };
  const rounds = world.size(20);
  const empty = cpuOf(['-e', '0'], rounds);
  const figures = calls(folder).flatMap(({ goal, args }) =>
    Object.entries(programs).map(([where, at]): Figure => {
      const value = cpuOf([path.join(at, 'bin/rossoctl.js'), ...args], rounds);
      const ratio = `${(value / empty).toFixed(1)} times an empty Node`;
      return { what: `${args[0] ?? ''}, ${where}`, value, unit: 'ms', goal: goals[goal], ratio };
    }),
  );
  return {
    title: 'cli: CPU of one call of rossoctl',
    how: `Each figure is the user and system time of the whole process, averaged over ${rounds} calls. The inputs are two small manifests or one agent card. The time that npx takes to find the program is not included. The "checkout" rows assume that the sources have not changed since the last call. After a change, the first call rebuilds the bundle, which takes about a second.`,
    figures: [{ what: 'an empty Node', value: empty, unit: 'ms' }, ...figures],
  };
}

/** Milliseconds a call. Throws when one fails, which would be cheap. */
function cpuOf(args: readonly string[], rounds: number): number {
  const before = ownCpuMs();
  for (let round = 0; round < rounds; round++) {
    const { status, stderr } = spawnSync(process.execPath, args, { encoding: 'utf8' });
    if (status !== 0) throw new Error(`${args.join(' ')}: exit code ${status}: ${stderr}`);
  }
  return (ownCpuMs() - before) / rounds;
}
