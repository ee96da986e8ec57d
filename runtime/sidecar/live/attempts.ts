/**
 * Runs the attempts to apply a document, for the handler of one topic. An attempt that ends in `waiting` is retried
 * with back-off until the document is applied or refused. A newer document aborts the attempts for the previous one.
 */

import type { ApplyOutcome, Fault } from '../../api/sidecar-stream.ts';
import { type BackOff, delayMs } from '../../process/back-off.ts';
import { type Clock, pause } from '../../process/clock.ts';
import { sentenceOf } from '../../process/errors.ts';
import type { Log } from '../../process/types.ts';

export interface AttemptContext {
  /** Aborts when a newer document arrives or the document is withdrawn. */
  readonly signal: AbortSignal;
  /**
   * Records what the attempt is waiting for. If the attempt takes too long, the operator gets this as a `waiting`
   * answer.
   */
  readonly waitingFor: (fault: Fault) => void;
}

type Attempt = (context: AttemptContext) => Promise<ApplyOutcome>;

export interface Attempts {
  /** Starts trying a new document. Calls `answer` within a second, and again whenever the outcome changes. */
  begin(attempt: Attempt, answer: (outcome: ApplyOutcome) => void): void;
  /** Aborts the current attempts without answering. */
  readonly withdraw: () => void;
}

const answerMs = 900;
const retries: BackOff = { baseMs: 2_000, capMs: 30_000, jitter: 0.5 };

export function createAttempts({ clock, log }: { readonly clock: Clock; readonly log: Log }): Attempts {
  let current = new AbortController();
  let queue = Promise.resolve();

  function begin(attempt: Attempt, answer: (outcome: ApplyOutcome) => void): void {
    current.abort();
    current = new AbortController();
    const { signal } = current;
    let lastReported = '';
    let awaited: Fault = { sentence: 'the previous change is being rolled back' };
    const cancel = clock.after(answerMs, () => report({ outcome: 'waiting', fault: awaited }));

    function report(outcome: ApplyOutcome): void {
      cancel();
      if (signal.aborted || JSON.stringify(outcome) === lastReported) return;
      lastReported = JSON.stringify(outcome);
      if (outcome.outcome !== 'in-force') log.warn('a change is not in force', { ...outcome });
      answer(outcome);
    }

    async function run(): Promise<void> {
      for (let tries = 0; !signal.aborted; tries += 1) {
        const outcome = await attempt({ signal, waitingFor: (fault) => void (awaited = fault) }).catch(failed);
        report(outcome);
        if (outcome.outcome !== 'waiting') return;
        await pause(clock, delayMs(retries, tries, Math.random), signal);
      }
      cancel();
    }
    queue = queue.then(run);
  }

  function failed(error: unknown): ApplyOutcome {
    log.error('a change failed', { error });
    return { outcome: 'refused', fault: { sentence: `the sidecar failed, see its log: ${sentenceOf(error)}` } };
  }

  return { begin, withdraw: () => current.abort() };
}
