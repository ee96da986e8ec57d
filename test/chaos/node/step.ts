/** What a fault or an action is given, and how it waits. */

import { pause } from '../pause.ts';
import type { AgentName } from './plan.ts';
import type { Span } from './records.ts';
import type { Stage } from './stage.ts';

export interface Step {
  readonly stage: Stage;
  /** Aborted when the step has had its time. */
  readonly signal: AbortSignal;
}

/** Tries until it works, as a user would while the API server or a webhook is away. Throws the last error when the time is over. */
export async function persist<T>({ signal }: Step, attempt: () => Promise<T>, everyMs = 1_000): Promise<T> {
  for (;;) {
    try {
      return await attempt();
    } catch (error) {
      if (signal.aborted) throw error;
      await pause(everyMs, signal);
    }
  }
}

/** Notes that something holds from now on. */
export function begin({ spans }: Stage, span: Omit<Span, 'fromMs'>): void {
  spans.push({ ...span, fromMs: Date.now() });
}

/** Notes that it holds no longer. */
export function end({ spans }: Stage, what: Span['what'], agent?: AgentName): void {
  for (const span of spans) if (span.what === what && span.agent === agent) span.toMs ??= Date.now();
}
