/** The format in which a sidecar reports how the calls of the last five minutes ended. */

export const recentWindowMs = 5 * 60_000;

/**
 * A fault counts as current for this long after its last call. It has to expire, because only another call could show
 * that its cause has been fixed.
 */
export const currentFaultMs = 90_000;

/**
 * The maximum rows and bytes of one report. One row is reserved for inbound calls, and one for all targets without a
 * row of their own.
 */
export const recentLimits = { rows: 18, bytes: 12 * 1024 } as const;

/** The upper bounds of the latency histogram. They are part of the stream's format, so they must not change. */
export const latencyBoundsMs: readonly number[] = [1, 10, 100, 1_000, 10_000, 100_000].flatMap((decade) =>
  [1, 1.5, 2, 3, 5, 7].map((step) => step * decade),
);

export const faultKinds = ['refused', 'status', 'grpc', 'no-answer', 'abandoned'] as const;

/** Why a call did not succeed. */
export interface CallFailure {
  /**
   * `refused` means that the agent's own sidecar refused the call. `status` and `grpc` mean that the response was an
   * error. `no-answer` means that the connection failed or was lost. `abandoned` means that the agent stopped waiting
   * for the response.
   */
  readonly kind: (typeof faultKinds)[number];
  /** The HTTP status, or the gRPC status. */
  readonly code: number;
  /** The reason of the sidecar's decision, whether it refused the call or let it pass. */
  readonly reason: string;
  readonly method: string;
  /** Whether the cause may concern only one user, such as an expired token or denied access. */
  readonly isPersonal: boolean;
  /** For a refusal, the explanation that the agent received. */
  readonly description?: string | undefined;
}

/**
 * The calls that have failed in a row since the last success. The inherited fields describe the newest of them. Times
 * are in RFC 3339.
 */
export interface CallFault extends CallFailure {
  readonly count: number;
  /** How many different users these calls were made for, counted up to three. */
  readonly users: number;
  readonly since: string;
  readonly lastAt: string;
  /** Whether the last of these calls was less than `currentFaultMs` ago. */
  readonly isCurrent: boolean;
}

/**
 * The statistics for inbound calls or for one target. Calls to open paths, cancelled calls and tunnels are not counted.
 */
export interface RecentCalls {
  readonly direction: 'inbound' | 'outbound';
  /** For outbound calls, the host as the agent called it, or `others`. It is empty for inbound calls. */
  readonly target: string;
  readonly succeeded: number;
  readonly failed: number;
  /** The number of calls that this sidecar refused. */
  readonly refused: number;
  /**
   * The histogram of the time until the response began, with one count for each of `latencyBoundsMs`. Trailing zeros
   * are omitted.
   */
  readonly latency: readonly number[];
  /** This field and the following ones ignore every call that a caller without a valid token could have caused. */
  readonly succeededAt?: string | undefined;
  readonly fault?: CallFault | undefined;
  /** The newest failure, if successes and failures keep alternating. */
  readonly intermittent?: CallFailure | undefined;
}
