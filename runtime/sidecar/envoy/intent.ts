/**
 * Defines `Intent`, the settings from which a pod's Envoy configuration is built, and Envoy's limits and timeouts. The
 * only other input of that configuration is the pod's SPIFFE identity.
 */

import type { Direction } from '../decision.ts';

export interface Intent {
  /** Identifies the pod to the discovery server and in logs. */
  readonly node: { readonly namespace: string; readonly pod: string; readonly uid: string };
  /** The ports of Envoy's two listeners. */
  readonly ports: Readonly<Record<Direction, number>>;
  /** Whether Envoy also listens on IPv6. It must be false if the kernel has no IPv6, because Envoy could not bind. */
  readonly ipv6: boolean;
  /**
   * Envoy treats `permissive` and `strict` alike for inbound traffic. The inbound rules enforce `strict` (`RequestHead.isTls`),
   * because exemptions depend on the path.
   */
  readonly mtls: MtlsMode;
  /**
   * Whether the pod has SPIFFE, so that mutual TLS may be turned on while Envoy runs. See `isReadyForMtls`. Default:
   * false.
   */
  readonly hasSpiffe?: boolean;
  /**
   * Whether the agent is quarantined. Envoy then refuses outbound TLS and plain TCP, and the processor refuses HTTP.
   * Default: false.
   */
  readonly isQuarantined?: boolean;
  /** Set in `proxy-sidecar` mode, and undefined if the pod's traffic is captured. */
  readonly explicit?: Explicit | undefined;
  /** Allowed destination ports for TCP that is neither TLS nor HTTP; undefined allows all. */
  readonly plainTcpPorts?: readonly number[] | undefined;
  /** Whether Envoy writes a JSON line to standard output for each request or connection. */
  readonly accessLog: boolean;
  /** Overrides of `defaultLimits`. */
  readonly limits?: Partial<Limits>;
}

/** The settings of `proxy-sidecar` mode, in which traffic is not captured and Envoy is an explicit proxy. */
export interface Explicit {
  /** The application's port. It is undefined if the pod declares no port, and inbound requests then get a 503. */
  readonly application: number | undefined;
  /**
   * Whether Envoy runs an outbound proxy. It is false if the pod uses the host network, where the whole node could use
   * the proxy.
   */
  readonly isOutbound: boolean;
}

export type MtlsMode = 'disabled' | 'permissive' | 'strict';

export interface Limits {
  /** The maximum number of open connections to Envoy, counting both directions. Further connections are closed. */
  readonly connections: number;
  /**
   * The limit of Envoy's heap, which comes on top of about 60 MiB of code. To avoid an OOM kill, Envoy closes idle
   * connections sooner near the limit, then stops accepting connections, and then responds with 503. An unused
   * connection takes 8 KiB, a used one 17 KiB, and an active request 50 KiB.
   */
  readonly heapMiB: number;
  /** The idle timeout of every request, and of the application's outbound HTTP connections. */
  readonly idleSeconds: number;
  /** How long an inbound HTTP connection may stay open without a request. */
  readonly inboundIdleSeconds: number;
  /** The timeout for connecting to the destination of a request. */
  readonly connectSeconds: number;
  /** How long a client may take to send all its headers. */
  readonly headersSeconds: number;
  /** The maximum total size of a request's headers. A request over this limit or over `headersCount` gets a 431. */
  readonly headersKb: number;
  readonly headersCount: number;
  /**
   * How long Envoy waits for the first bytes of an outbound connection. After that it treats the connection as plain
   * TCP, so that protocols in which the server speaks first still work. There is no wait on the `serverFirstPorts` of
   * `inspection.ts`.
   */
  readonly inspectSeconds: number;
  /** How long Envoy waits for the processor, which has a shorter deadline of its own. */
  readonly processorSeconds: number;
}

export const defaultLimits: Limits = Object.freeze({
  connections: 10_000,
  heapMiB: 200,
  idleSeconds: 3_600,
  inboundIdleSeconds: 60,
  connectSeconds: 10,
  headersSeconds: 15,
  headersKb: 60,
  headersCount: 200,
  inspectSeconds: 5,
  processorSeconds: 10,
});

/**
 * Returns whether to configure everything that mutual TLS needs, apart from the inbound TLS filter chain. This is done
 * in advance so that turning mutual TLS on or off changes only that chain. Envoy drains every chain that changes, and
 * drains the whole listener if its listener filters change.
 */
export function isReadyForMtls({ mtls, hasSpiffe = false }: Intent): boolean {
  return hasSpiffe || mtls !== 'disabled';
}

export function limitsOf({ limits = {} }: Pick<Intent, 'limits'>): Limits {
  return { ...defaultLimits, ...limits };
}

/** Formats a duration for Envoy's JSON configuration. */
export function seconds(count: number): string {
  return `${count}s`;
}

/** Limits on one gRPC connection from Envoy to the external processor. */
export const callLimits = {
  /** The maximum number of open calls on one connection. Envoy opens another connection when it needs more. */
  calls: 1_024,
  /** The maximum size of a message, far above Envoy's limit on request headers. */
  messageBytes: 1024 * 1024,
  /**
   * The maximum memory for a connection's incomplete messages and unsent responses. Only the call that would exceed it
   * fails.
   */
  heldBytes: 16 * 1024 * 1024,
} as const;
