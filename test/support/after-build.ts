/**
 * Runs test files once the programs that they need are built, and reports the files as failed or skipped if the build
 * fails.
 */

import type { Tally } from './tally.ts';

/** A group of test files that depend on the same build. */
export interface Part {
  readonly files: readonly string[];
  /** If true, a failed build skips the files instead of failing the run. */
  readonly mayBeMissing: boolean;
}

/**
 * Runs the part's files once `built` resolves. A failed build counts as a single failure, unless `mayBeMissing` is set,
 * in which case each file is reported as skipped. Returns at once if the part has no files.
 */
export async function runAfter(
  built: Promise<void>,
  { files, mayBeMissing }: Part,
  { tally, runFiles }: { readonly tally: Tally; readonly runFiles: (files: readonly string[]) => Promise<void> },
): Promise<void> {
  if (files.length === 0) return;
  try {
    await built;
  } catch (error) {
    if (mayBeMissing) for (const file of files) tally.skip(file, String(error));
    else tally.fail('cluster tests', error);
    return;
  }
  await runFiles(files);
}
