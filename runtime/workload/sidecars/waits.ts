/**
 * How long the operator waits for sidecars before it reports them or replaces their pods. The kinds of connection are those of
 * `connection.ts`.
 */

export const sidecarWaits = {
  /**
   * `ConfigPropagated` reports a pod as disconnected this long after it became ready without connecting, or lost its stream while
   * it had every change. Sidecars reconnect by themselves, so a shorter gap is not worth a status write and a warning.
   */
  reportDisconnectedMs: 30_000,

  /**
   * A pod that lost its stream and lacks a change is restarted after this long. The wait is long because a restart disrupts the
   * agent, and most streams come back.
   */
  reconnectMs: 120_000,
  /**
   * A pod that lacks a change, has never connected and is not ready is restarted this long after its creation. It may still be
   * pulling its images.
   */
  podStartMs: 120_000,
  /**
   * A pod that lacks a change and has never connected is restarted this long after it became ready. Its sidecar is running by
   * then, so the network is probably blocking it.
   */
  firstConnectMs: 10_000,
  /**
   * When all pods of a workload have been evicted or deleted, a change waits this long for their replacements. Those start with
   * the current settings, so a new hash on the template would restart them for nothing.
   */
  replacementPodsMs: 60_000,

  /**
   * A pod is replaced if it has not confirmed a quarantine or a release after this long. The wait is short because a pod that has
   * not confirmed a quarantine may still be serving calls.
   */
  confirmQuarantineMs: 5_000,

  /**
   * After it opens its port, a new leader waits this long for pods that were connected to the previous leader. They all reconnect
   * at once, which takes time in a large cluster, and a failover must not restart them.
   */
  failoverMs: 120_000,
  /**
   * Replaces `failoverMs` where a long wait is useless or unsafe: the status does not show that the workload's pods were connected
   * before, or a quarantine or release is waiting for them.
   */
  shortFailoverMs: 15_000,
} as const;
