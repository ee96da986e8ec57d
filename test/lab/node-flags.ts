// The flags of Node in a test run.
import path from 'node:path';

/**
 * Most test code runs too briefly to benefit from the top optimizing compiler, and no core is free for parallel garbage
 * collection.
 */
export const shortRunFlags = [
  '--no-turbofan',
  '--single-threaded-gc',
  // Loading modules fills the heap at once, and growing it step by step costs a collection each time.
  '--min-semi-space-size=16',
  '--initial-old-space-size=128',
];

export const nodeFlags = [...shortRunFlags, `--require=${path.join(import.meta.dirname, 'bundled-libraries.ts')}`];
