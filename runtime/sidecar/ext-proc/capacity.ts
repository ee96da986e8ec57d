/** Limits concurrent decisions, so that a flood of waiting requests cannot exhaust memory. */

export interface CapacityOptions {
  /** The maximum number of requests. Default: 1,000. */
  readonly requests?: number;
  /** The maximum total size of their headers. Default: 16 MiB. */
  readonly bytes?: number;
}

/** Each direction has its own limit, so that neither can starve the other. */
export function createCapacity({ requests = 1_000, bytes: maxBytes = 16 * 1024 * 1024 }: CapacityOptions = {}) {
  const taken = { requests: 0, bytes: 0 };
  return {
    /**
     * Reserves capacity for one request. Returns a function that must be called once to release it, or undefined if the
     * limit is reached.
     */
    take: (bytes: number) => {
      if (taken.requests >= requests || taken.bytes + bytes > maxBytes) return undefined;
      taken.requests += 1;
      taken.bytes += bytes;
      return () => {
        taken.requests -= 1;
        taken.bytes -= bytes;
      };
    },
  };
}
