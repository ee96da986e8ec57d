/** Sums up samples of memory so that a leak stands out. */

export interface Sample {
  /** One process, and what was measured of it. */
  readonly series: string;
  readonly atMs: number;
  readonly bytes: number;
}

const windowMs = 300_000;

/** A line for each series with the median of each five minutes of its life, in MiB. Warming up levels off, and a leak does not. */
export function memoryLines(samples: readonly Sample[]): readonly string[] {
  return [...Map.groupBy(samples, ({ series }) => series)].map(([series, own]) => {
    const [firstMs, lastMs] = [own[0]?.atMs ?? 0, own.at(-1)?.atMs ?? 0];
    const windows = Map.groupBy(own, ({ atMs }) => Math.floor((atMs - firstMs) / windowMs));
    const medians = [...windows.values()].map((each) => {
      const sorted = each.map(({ bytes }) => bytes).sort((a, b) => a - b);
      return ((sorted[Math.floor(sorted.length / 2)] ?? 0) / 2 ** 20).toFixed(1);
    });
    return `${series}, ${Math.round((lastMs - firstMs) / 60_000)} min: ${medians.join(' ')}`;
  });
}
