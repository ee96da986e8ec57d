/** The inputs of a pod's Envoy configuration, apart from its identity. */

import type { Direction } from '../decision.ts';

export interface Intent {
  /** Identifies the pod to the discovery server and in logs. */
  readonly node: { readonly namespace: string; readonly pod: string; readonly uid: string };
  /** Where captured traffic arrives. */
  readonly ports: Readonly<Record<Direction, number>>;
  /** The pod may have IPv6 addresses: listen on those too. False where the kernel has no IPv6, on which Envoy could not bind. */
  readonly ipv6: boolean;
  /**
   * Envoy treats `permissive` and `strict` alike for inbound traffic. The inbound rules enforce `strict` (`RequestHead.isTls`),
   * because exemptions depend on the path.
   */
  readonly mtls: MtlsMode;
  /** Mutual TLS may be turned on while Envoy runs. Default false. See `isReadyForMtls`. */
  readonly hasSpiffe?: boolean;
  /** The agent is in quarantine: outbound TLS and plain TCP are refused. The processor refuses HTTP. Default false. */
  readonly isClosed?: boolean;
  /** Undefined: the pod's traffic is captured. */
  readonly explicit?: Explicit | undefined;
  /** Allowed destination ports for TCP that is neither TLS nor HTTP; undefined allows all. */
  readonly plainTcpPorts?: readonly number[] | undefined;
  /** One JSON line a request or connection on standard output. */
  readonly accessLog: boolean;
  /** Default: `defaultLimits`. */
  readonly limits?: Partial<Limits>;
}

/** How a pod is served whose traffic is not captured. */
export interface Explicit {
  /** Where the application serves; undefined: the pod declares no port, and what arrives is answered 503. */
  readonly application: number | undefined;
  /** False if the pod shares the node's loopback, where a proxy would be open to the whole node. */
  readonly isOutbound: boolean;
}

export type MtlsMode = 'disabled' | 'permissive' | 'strict';

export interface Limits {
  /** Most connections from outside Envoy at once, both directions together; further ones are closed. */
  readonly connections: number;
  /**
   * Envoy's heap, in addition to about 60 MiB of code. Near the limit Envoy closes idle connections sooner, stops accepting and
   * answers 503, to avoid an OOM kill. An unused connection takes 8 KiB, a used one 17, an active request 50.
   */
  readonly heapMiB: number;
  /** Seconds a request, or an HTTP connection of the application's, may go without a byte in either direction. */
  readonly idleSeconds: number;
  /** Seconds an HTTP connection from outside may go without a request. */
  readonly restSeconds: number;
  /** Seconds to connect to where a request goes. */
  readonly connectSeconds: number;
  /** Seconds for a client to send all its headers. */
  readonly headersSeconds: number;
  /** KiB and number of a request's headers; more is answered 431. */
  readonly headersKb: number;
  readonly headersCount: number;
  /**
   * How long to wait for an outbound connection's first bytes. After that it passes as plain TCP, so server-first protocols work.
   * `serverFirstPorts` do not wait.
   */
  readonly inspectSeconds: number;
  /** Seconds for the processor to answer; it has a shorter deadline of its own. */
  readonly processorSeconds: number;
}

export const defaultLimits: Limits = Object.freeze({
  connections: 10_000,
  heapMiB: 200,
  idleSeconds: 3_600,
  restSeconds: 60,
  connectSeconds: 10,
  headersSeconds: 15,
  headersKb: 60,
  headersCount: 200,
  inspectSeconds: 5,
  processorSeconds: 10,
});

/**
 * Whether Envoy has all that mutual TLS needs but the inbound chain. Envoy drains every chain that changes, and a whole listener
 * whose filters change; so turning mutual TLS on or off must change nothing else.
 */
export function isReadyForMtls({ mtls, hasSpiffe = false }: Intent): boolean {
  return hasSpiffe || mtls !== 'disabled';
}

/** The limits in force: what is not given has its default. */
export function limitsOf({ limits = {} }: Pick<Intent, 'limits'>): Limits {
  return { ...defaultLimits, ...limits };
}

/** A duration as Envoy's JSON has it. */
export function seconds(count: number): string {
  return `${count}s`;
}

/** Limits on one gRPC connection from Envoy to the external processor. */
export const callLimits = {
  /** Open calls of a connection. Envoy opens another connection for more. */
  calls: 1_024,
  /** Far above Envoy's limit on request headers. */
  messageBytes: 1024 * 1024,
  /** Incomplete messages and unsent answers of a connection together. A call beyond it fails alone. */
  heldBytes: 16 * 1024 * 1024,
} as const;
