/** Counts the test runner's results, prints each failure and skip, and ends with the line `N passed, N failed`. */

import { inspect } from 'node:util';

export interface Counts {
  readonly passed: number;
  readonly skipped: number;
  /** The name of each failed test, with the beginning of its error. */
  readonly failures: readonly string[];
}

export interface Tally {
  readonly passed: number;
  readonly failed: number;
  readonly counts: Counts;
  /** Adds the counts from another process, which has already printed its results. */
  add(counts: Counts): void;
  /** Consumes one run's events to its end. */
  follow(events: AsyncIterable<TestEvent>): Promise<void>;
  /** Counts a failure of the run itself. */
  fail(name: string, error: unknown): void;
  /** Counts what was not run, and says why. */
  skip(name: string, why?: string): void;
  close(): void;
}

export interface TestEvent {
  readonly type: string;
  readonly data: {
    readonly name?: string;
    readonly file?: string | undefined;
    readonly skip?: string | boolean | undefined;
    readonly todo?: string | boolean | undefined;
    readonly message?: string;
    readonly details?: { readonly type?: string | undefined; readonly duration_ms?: number; readonly error?: unknown };
  };
}

function described(error: unknown): string {
  const cause = error instanceof Error && error.cause !== undefined ? error.cause : error;
  return inspect(cause, { depth: 6, colors: false });
}

/**
 * A suite normally fails because of its tests, which are counted separately. An error in a `before` or `after` hook is
 * reported only on the suite, so it must be counted there.
 */
function isBrokenHook(error: unknown): boolean {
  return error instanceof Error && 'failureType' in error && error.failureType === 'hookFailed';
}

export function createTally(out: { write(text: string): unknown }): Tally {
  let passed = 0;
  let skipped = 0;
  const failures: string[] = [];

  function skip(name: string, why?: string): void {
    skipped++;
    out.write(`skipped: ${name}${why === undefined ? '' : `: ${why}`}\n`);
  }

  /**
   * Records a failure. The final summary repeats the beginning of each error, for readers who see only the end of the
   * log.
   */
  function fail(name: string, error: unknown): void {
    const text = described(error);
    failures.push(`${name}\n    ${text.replaceAll(/\s+/g, ' ').slice(0, 400)}`);
    out.write(`FAILED: ${name}\n${text}\n`);
  }

  function count(event: TestEvent): void {
    const { data } = event;
    if (data.details?.type === 'suite' && !isBrokenHook(data.details.error)) return;
    const name = `${data.file ?? ''} ${data.name ?? ''}`.trim();
    if (data.skip !== undefined && data.skip !== false) {
      skip(name, typeof data.skip === 'string' ? data.skip : undefined);
    } else if (event.type === 'test:pass') {
      passed++;
    } else {
      fail(name, data.details?.error);
    }
    const duration = data.details?.duration_ms ?? 0;
    if (duration > 5_000) out.write(`${(duration / 1000).toFixed(1)} s: ${name}\n`);
  }

  return {
    get passed() {
      return passed;
    },
    get failed() {
      return failures.length;
    },
    get counts() {
      return { passed, skipped, failures };
    },
    add(counts) {
      passed += counts.passed;
      skipped += counts.skipped;
      failures.push(...counts.failures);
    },
    async follow(events) {
      for await (const event of events) {
        if (event.type === 'test:pass' || event.type === 'test:fail') count(event);
        else if (event.type === 'test:stderr' || event.type === 'test:stdout') out.write(event.data.message ?? '');
        // An error that is thrown after its test has ended is reported only this way.
        else if (event.data.message?.startsWith('Error') === true) out.write(`${event.data.message}\n`);
      }
    },
    fail,
    skip,
    close() {
      if (failures.length > 0) out.write(`\nfailed:\n${failures.map((name) => `  ${name}\n`).join('')}`);
      out.write(`\n${passed} passed, ${failures.length} failed${skipped > 0 ? `, ${skipped} skipped` : ''}\n`);
    },
  };
}
