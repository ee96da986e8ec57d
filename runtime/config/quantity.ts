/** Converts Kubernetes quantities to numbers, so that a request can be compared with its limit. */

const factors: Readonly<Record<string, number>> = {
  '': 1,
  n: 1e-9,
  u: 1e-6,
  m: 1e-3,
  k: 1e3,
  M: 1e6,
  G: 1e9,
  T: 1e12,
  P: 1e15,
  E: 1e18,
  Ki: 2 ** 10,
  Mi: 2 ** 20,
  Gi: 2 ** 30,
  Ti: 2 ** 40,
  Pi: 2 ** 50,
  Ei: 2 ** 60,
};

/**
 * Parses a quantity, for example `50m` as 0.05. Returns undefined if the text is not a quantity. The result may have
 * rounding errors, so use `isAbove` to compare quantities.
 */
export function quantity(text: string): number | undefined {
  const parts = /^([0-9]+(?:\.[0-9]+)?(?:[eE][-+]?[0-9]+)?)([A-Za-z]*)$/.exec(text);
  const factor = factors[parts?.[2] ?? ''];
  return parts === null || factor === undefined ? undefined : Number(parts[1]) * factor;
}

/** The relative difference below which two quantities count as equal, as 700m and 0.7 must. */
const roundingError = 1e-12;

/** Whether `first` is greater than `second`. False if either is not a quantity. */
export function isAbove(first: string, second: string): boolean {
  const [a, b] = [quantity(first), quantity(second)];
  return a !== undefined && b !== undefined && a > b * (1 + roundingError);
}
