// The flags of Node in a test run.
import path from 'node:path';

/** Most code runs too briefly to repay the last compiler tier, and no core is free for a parallel collector. */
export const nodeFlags = [
  '--no-turbofan',
  '--single-threaded-gc',
  `--require=${path.join(import.meta.dirname, 'bundled-libraries.ts')}`,
];
