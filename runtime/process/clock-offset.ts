/** Estimates how far a server's clock is from ours, from a time that the server states in a response. */

/** Bounds on how far the server's clock is ahead of ours. A slow response widens the range, so it is never mistaken for skew. */
export interface ClockOffset {
  readonly minMs: number;
  readonly maxMs: number;
}

/**
 * `statedMs` is the time in the response, which the server truncated to whole seconds. The server read its clock at some moment between
 * `asked` and `answered`. Returns undefined if the response stated no valid time.
 */
export function offsetOf(statedMs: number | undefined, asked: Date, answered: Date): ClockOffset | undefined {
  if (statedMs === undefined || Number.isNaN(statedMs)) return undefined;
  return { minMs: statedMs - answered.getTime(), maxMs: statedMs + 1_000 - asked.getTime() };
}
