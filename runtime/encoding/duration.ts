/** Parses durations in the format of Go and Kubernetes, such as `30s`, `1h30m` or `500ms`. */

/** The syntax that `parseDuration` accepts, for use in schemas. */
export const durationPattern = '^([0-9]{1,9}(\\.[0-9]{1,9})?(ms|s|m|h))+$';

const unitMs: Readonly<Record<string, number>> = Object.freeze({ ms: 1, s: 1000, m: 60_000, h: 3_600_000 });

/** Returns the duration in milliseconds, or undefined if the text is invalid. */
export function parseDuration(text: string): number | undefined {
  if (text.length > 64 || !new RegExp(durationPattern).test(text)) return undefined;
  const parts = [...text.matchAll(/([0-9.]+)(ms|s|m|h)/g)];
  return parts.reduce((sum, [, number, unit]) => sum + Number(number) * (unitMs[unit ?? ''] ?? 0), 0);
}
