// Runs a locally built Pulumi CLI and Kubernetes provider with the state in a folder. It needs no Pulumi account and
// downloads no plugins.

import { spawn } from 'node:child_process';
import { chmodSync, mkdirSync, readdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import path from 'node:path';
import { pulumiBinaries, pulumiKubernetesVersion } from '../binaries.ts';
import { ensureBinaries, pathOf } from '../build.ts';
import { reportToStderr } from '../progress.ts';
import { startVault } from './vault.ts';

const host = path.join(import.meta.dirname, 'language-host.ts');

/** What a run of the CLI gave. */
export interface PulumiRun {
  readonly code: number;
  readonly out: string;
  readonly err: string;
}

/** The CLI with a state of its own; runs end with this process at the latest. */
export interface Pulumi {
  /** `pulumi ARGUMENTS` in the project's folder, without questions and colours. */
  run(...parameters: readonly string[]): Promise<PulumiRun>;
  /** Like `run`, but kills the CLI without any cleanup when `signal` is aborted. */
  runUntil(signal: AbortSignal, ...parameters: readonly string[]): Promise<PulumiRun>;
}

/** Where a program is, and where its state goes. */
export interface PulumiOptions {
  /** Folder with the `Pulumi.yaml`. */
  readonly project: string;
  /** An existing folder for Pulumi's state and home. */
  readonly dir: string;
  readonly env?: Readonly<Record<string, string>>;
}

/** Settings that save CPU time. They are safe only if the run is not killed. */
const thrifty = {
  // Otherwise the CLI writes the whole state before and after every step.
  PULUMI_SKIP_CHECKPOINTS: 'true',
  // Tests rewrite a stack's settings without its secrets provider.
  PULUMI_FALLBACK_TO_STATE_SECRETS_MANAGER: 'true',
  GOMAXPROCS: process.env['GOMAXPROCS'] ?? '',
  // Keep the default parallelism, which would otherwise shrink with GOMAXPROCS.
  PULUMI_PARALLEL: String(4 * availableParallelism()),
};

/** Builds CLI and provider when they are not there yet, which takes a quarter of an hour. */
export async function preparePulumi({ project, dir, env = {} }: PulumiOptions): Promise<Pulumi> {
  const { program, environment } = await pulumiIn(dir);
  const how = { cwd: project, env: { ...environment, ...thrifty, ...(await startVault()), NO_COLOR: '1', ...env } };
  return {
    run: (...parameters) => runCli(program, parameters, how),
    runUntil: (signal, ...parameters) => runCli(program, parameters, { ...how, signal }),
  };
}

/** The CLI, and the environment in which it keeps everything below `dir`. */
export async function pulumiIn(dir: string) {
  const binaries = await ensureBinaries(pulumiBinaries, reportToStderr);
  const home = path.join(dir, 'pulumi-home');
  const bin = path.join(dir, 'pulumi-bin');
  const state = path.join(dir, 'pulumi-state');
  // Install the provider only under its real version. Versions differ in behaviour, so a program that asks for another
  // one must fail.
  const plugin = path.join(home, 'plugins', `resource-kubernetes-v${pulumiKubernetesVersion}`);
  for (const folder of [bin, state, plugin]) mkdirSync(folder, { recursive: true });
  const provider = path.join(plugin, 'pulumi-resource-kubernetes');
  rmSync(provider, { force: true });
  symlinkSync(pathOf(binaries, 'pulumi-resource-kubernetes'), provider);
  const stub = path.join(bin, 'pulumi-language-nodejs');
  writeFileSync(stub, `#!/bin/sh\nexec '${process.execPath}' '${host}' "$@"\n`);
  chmodSync(stub, 0o755);
  const { PATH = '', HOME = '', NODE_COMPILE_CACHE = '', ROSSOCTL_TEST_LIBRARIES = '' } = process.env;
  const environment = {
    HOME,
    NODE_COMPILE_CACHE,
    ROSSOCTL_TEST_LIBRARIES,
    // CLI and provider live for seconds, much of which would be garbage collection.
    GOGC: '400',
    PATH: [bin, path.dirname(process.execPath), PATH].join(path.delimiter),
    PULUMI_HOME: home,
    PULUMI_BACKEND_URL: `file://${state}`,
    PULUMI_CONFIG_PASSPHRASE: 'a test',
    PULUMI_SKIP_UPDATE_CHECK: 'true',
    PULUMI_DISABLE_AUTOMATIC_PLUGIN_ACQUISITION: 'true',
  };
  return { program: pathOf(binaries, 'pulumi'), environment };
}

interface How {
  readonly cwd: string;
  readonly env: Readonly<Record<string, string>>;
  readonly signal?: AbortSignal;
}

/** A killed CLI does not stop its plugins, and they do not exit by themselves. */
function killPlugins(home: string): void {
  for (const pid of readdirSync('/proc').filter((name) => /^\d+$/.test(name))) {
    try {
      if (readFileSync(`/proc/${pid}/cmdline`, 'utf8').startsWith(`${home}/plugins/`))
        process.kill(Number(pid), 'SIGKILL');
    } catch {
      // It has ended.
    }
  }
}

function runCli(program: string, parameters: readonly string[], { signal, ...how }: How): Promise<PulumiRun> {
  const own = [program, ...parameters, '--non-interactive'];
  const [command, ...rest] =
    process.platform === 'linux' ? ['setpriv', '--pdeathsig', 'KILL', '--', ...own] : (own as [string, ...string[]]);
  const child = spawn(command, rest, { ...how, stdio: ['ignore', 'pipe', 'pipe'] });
  const kill = (): void => {
    child.kill('SIGKILL');
    killPlugins(how.env['PULUMI_HOME'] ?? '');
  };
  signal?.addEventListener('abort', kill, { once: true });
  const texts = { out: '', err: '' };
  child.stdout.setEncoding('utf8').on('data', (text: string) => (texts.out += text));
  child.stderr.setEncoding('utf8').on('data', (text: string) => (texts.err += text));
  return new Promise((resolve, reject) => {
    child.once('error', reject);
    child.once('close', (code) => resolve({ code: code ?? -1, ...texts }));
  });
}

/** The release of the Kubernetes provider that is built here. */
export const providerVersion: string = pulumiKubernetesVersion;
