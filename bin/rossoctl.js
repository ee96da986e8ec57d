#!/usr/bin/env node
/**
 * Starts the CLI of a checkout. If this Node is too old, the CLI runs in the Node that is installed in node_modules.
 */

import { spawn } from 'node:child_process';
import { existsSync } from 'node:fs';
import { constants, homedir } from 'node:os';
import { fileURLToPath } from 'node:url';
import { keptBundle, newBundle } from './kept-bundle.js';

const [major = 0, minor = 0] = process.versions.node.split('.').map(Number);
const isNewEnough = major > 22 || (major === 22 && minor >= 19);
/** `--help` and `--version` work in any version of Node. */
const onlyAsks = ['--help', '-h', '--version', '-V'].includes(process.argv.at(-1) ?? '');

/** The built package replaces this file. If this copy runs from node_modules, the package's build step was skipped. */
const isSources = import.meta.url.includes('/node_modules/');

/** A user who has no kubeconfig of their own gets the cluster that `npm run demo` started. */
const demo = fileURLToPath(new URL('../.lab/demo/kubeconfig', import.meta.url));
if (!process.env['KUBECONFIG'] && existsSync(demo) && !existsSync(`${homedir()}/.kube/config`))
  process.env['KUBECONFIG'] = demo;

const kept = isSources ? undefined : keptBundle();
if (isSources) {
  console.error(
    'rossoctl: only its sources were installed, and Node does not run TypeScript below node_modules. Install it without --ignore-scripts, or from the file that npm run package makes in a checkout',
  );
  process.exitCode = 2;
} else if (kept !== undefined && (isNewEnough || onlyAsks)) await import(kept);
else if (isNewEnough) await import(await newBundle().catch(() => '../runtime/cli/run.ts'));
else delegate();

/** Runs this script again in the newer Node, passing on the standard streams, signals and the exit code. */
function delegate() {
  const node = [`../node_modules/node-${process.platform}-${process.arch}/bin/node`, '../node_modules/.bin/node']
    .map((path) => fileURLToPath(new URL(path, import.meta.url)))
    .find((path) => existsSync(path));
  if (node === undefined) {
    console.error(`rossoctl: needs Node 22.19 or newer (this is ${process.versions.node}); run npm ci to get it`);
    process.exitCode = 2;
    return;
  }
  const child = spawn(node, [fileURLToPath(import.meta.url), ...process.argv.slice(2)], { stdio: 'inherit' });
  const signals = /** @type {const} */ (['SIGINT', 'SIGTERM', 'SIGHUP']);
  for (const signal of signals) process.on(signal, () => child.kill(signal));
  child.on('error', (error) => {
    console.error(`rossoctl: ${error.message}`);
    process.exitCode = 2;
  });
  child.on('exit', (code, signal) => {
    process.exitCode = signal === null ? (code ?? 2) : 128 + constants.signals[signal];
  });
}
