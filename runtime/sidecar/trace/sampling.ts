/** Gives the span of a call its trace id and span id, and decides whether the span is recorded. */

import type { RandomIds } from '../../process/random-ids.ts';
import type { TraceSettings } from '../telemetry-settings.ts';
import type { Join } from './causes.ts';
import type { SpanSink } from './sink.ts';

export interface Sampler {
  readonly settings: () => { readonly trace: TraceSettings };
  readonly sink: Pick<SpanSink, 'admit'>;
  readonly ids: RandomIds;
}

export const isOff = ({ sampling, endpoint }: TraceSettings): boolean => sampling === 'never' || endpoint === undefined;

/**
 * `spans` is the number of spans that the call would produce. The sampled flag of the returned context is meant for
 * other sidecars, so that a sidecar's decision not to sample never reaches an application.
 */
export function sampleCall({ settings, sink, ids }: Sampler, join: Join, spans: number) {
  const { trace } = join;
  const traceId = trace?.traceId ?? ids.hex(16);
  const admission = isWanted(settings().trace, traceId, join) ? sink.admit(spans) : undefined;
  // Over the rate limit, no new trace is sampled, so that the traces that are recorded stay complete.
  const isSampled = admission === 'over-limit' ? earlierChoice(join) === true : admission !== undefined;
  const context = { traceId, spanId: ids.hex(8), isSampled, isRandom: trace?.isRandom === true };
  return { context, isRecorded: admission === 'admitted' };
}

function isWanted(settings: TraceSettings, traceId: string, join: Join): boolean {
  if (isOff(settings)) return false;
  if (settings.sampling === 'always') return true;
  // Decide by the trace id, which is random, so that all calls of one trace get the same result.
  return earlierChoice(join) ?? Number.parseInt(traceId.slice(-7), 16) / 16 ** 7 < settings.rate;
}

/**
 * Returns the sampling decision that a caller or another sidecar has made for the trace, if any. SDKs sample everything
 * by default, so in a trace that the application started only a decision not to sample counts.
 */
function earlierChoice({ trace, isBegunByApplication = false }: Join): boolean | undefined {
  return isBegunByApplication && trace?.isSampled === true ? undefined : trace?.isSampled;
}
