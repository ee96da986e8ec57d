/** Runs the test files that are its arguments in one process, and sends the counts to its parent: most of a pure test file's time is loading libraries. */

import asyncHooks from 'node:async_hooks';
import './seed.ts';
import { createTally } from './tally.ts';

const files = process.argv.slice(2);

/**
 * `node:test` follows every promise to tell which test an uncaught error belongs to, which takes a tenth of the time. Without that,
 * the test could wait for ever, so the error ends the process.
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
// Without it, a forgotten `only` would leave out all other tests.
process.env['NODE_TEST_CONTEXT'] = 'child';
// It keeps the `createHook` that it finds when it is loaded.
const { run } = await import('node:test');
const tally = createTally(process.stdout);
await tally.follow(run({ files, isolation: 'none' }));
process.send?.(tally.counts);
