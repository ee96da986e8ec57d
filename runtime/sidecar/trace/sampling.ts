/** Gives a call's span its ids, and decides whether it is recorded. */

import type { RandomIds } from '../../process/random-ids.ts';
import type { TraceSettings } from '../telemetry-settings.ts';
import type { Join } from './causes.ts';
import type { SpanSink } from './sink.ts';
import type { SpanContext } from './traceparent.ts';

export interface Sampler {
  readonly settings: () => { readonly trace: TraceSettings };
  readonly sink: Pick<SpanSink, 'admit'>;
  readonly ids: RandomIds;
}

export const isOff = ({ sampling, endpoint }: TraceSettings): boolean => sampling === 'never' || endpoint === undefined;

/** `spans`: how many the call would make. */
export function sampled({ settings, sink, ids }: Sampler, { parent, trace }: Join, spans: number) {
  // A span that nobody records would be a hole in the caller's trace.
  if (parent?.isSampled === true && isOff(settings().trace)) return { context: parent, isRecorded: false };
  const traceId = trace?.traceId ?? ids.hex(16);
  const admission = isWanted(settings().trace, traceId, trace) ? sink.admit(spans) : undefined;
  // Above the limit no new trace is begun, so that those which are recorded are whole.
  const isSampled = admission === 'over-limit' ? trace?.isSampled === true : admission !== undefined;
  const context = { traceId, spanId: ids.hex(8), isSampled, isRandom: trace?.isRandom === true };
  return { context, isRecorded: admission === 'admitted' };
}

function isWanted(settings: TraceSettings, traceId: string, continued: SpanContext | undefined): boolean {
  if (isOff(settings)) return false;
  if (settings.sampling === 'always') return true;
  // The id of a new trace is our own, and random.
  return continued?.isSampled ?? Number.parseInt(traceId.slice(-7), 16) / 16 ** 7 < settings.rate;
}
