/**
 * Runs the test files given as arguments in one process, and sends the counts to the parent process. Sharing a process
 * is faster because a unit test file spends most of its time loading libraries.
 */

import asyncHooks from 'node:async_hooks';
import './seed.ts';
import { createTally } from './tally.ts';

const files = process.argv.slice(2);

/**
 * Turns off promise tracking, which takes a tenth of the run time. `node:test` uses it to attribute an uncaught error
 * to a test. Without it that test could hang, so an uncaught error ends the process instead.
 */
function ignorePromises(): void {
  const { createHook } = asyncHooks;
  asyncHooks.createHook = (callbacks) => createHook({ ...callbacks, trackPromises: false });
  process.on('uncaughtException', end).on('unhandledRejection', end);
}

function end(error: unknown): void {
  console.error('An uncaught error ends these tests. To see which test causes it, run its file alone.\n', error);
  process.exit(1);
}

if (files.length > 1) ignorePromises();
// Without this variable, a forgotten `only` would skip all other tests.
process.env['NODE_TEST_CONTEXT'] = 'child';
// `node:test` keeps the `createHook` that it finds at load time, so it must be imported after the patch.
const { run } = await import('node:test');
const tally = createTally(process.stdout);
await tally.follow(run({ files, isolation: 'none' }));
process.send?.(tally.counts);
