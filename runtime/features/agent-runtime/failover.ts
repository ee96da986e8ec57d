/** How long a new holder of the Lease waits for pods, from the moment it opens its port. */

export const failoverWaits = {
  /** For a pod that may never connect, or that a quarantine cannot wait for. */
  shortMs: 15_000,
  /** For a pod that followed the previous holder. All of them return at once. */
  longMs: 120_000,
} as const;
