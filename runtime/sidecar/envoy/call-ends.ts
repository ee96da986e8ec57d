/**
 * Lets the sidecar learn when and how a forwarded call ended. Envoy writes a special access log line to standard error
 * for each call, and `process.ts`, which reads that stream anyway, passes the line to this file's parser.
 */

import type { Direction } from '../decision.ts';
import { extension, type JsonObject, metadata } from './names.ts';

export interface CallEnd {
  /** The wall-clock time at which Envoy received the first byte of the request. */
  readonly begunAtMs: number;
  readonly tookMs: number;
  /**
   * The time until the response headers were sent. It is undefined if they were never sent, or if the sidecar itself
   * responded.
   */
  readonly firstByteMs?: number | undefined;
  /** The HTTP status, or 0 if there was no response. */
  readonly status: number;
  readonly grpcStatus: number | undefined;
  /** Envoy's response flags, such as `UF,URX`. */
  readonly flags: string | undefined;
  /** `1.1` or `2`. */
  readonly httpVersion: string | undefined;
  /** The address of the caller for an inbound call, and of the destination for an outbound call. */
  readonly peerAddress: string | undefined;
}

/** Receives the ends of all calls. */
export interface CallEnds {
  /**
   * The processor put `key` into the call's dynamic metadata, where no caller, application or destination can see or
   * set it.
   */
  ended(key: string, end: CallEnd): void;
  /** Called when Envoy's process has exited, which ends every call. */
  allEnded(): void;
}

/** Waits for the end of one call. Exactly one of its methods is called, once, and none may throw. */
export interface CallEndListener {
  ended(end: CallEnd): void;
  /** Called if Envoy's process exited during the call. */
  cut(): void;
  /** Called if the sidecar stops tracking the call before Envoy has reported its end. */
  lost(): void;
}

/**
 * Marks the lines that report the end of a call. Envoy's own log lines begin with a level, and no level has this name.
 */
const prefix = 'call ';

const peers: Readonly<Record<Direction, string>> = {
  inbound: '%DOWNSTREAM_DIRECT_REMOTE_ADDRESS_WITHOUT_PORT%',
  outbound: '%UPSTREAM_REMOTE_ADDRESS_WITHOUT_PORT%',
};

/**
 * Returns the access logger that reports call ends. It must not depend on any setting, because changing a listener
 * closes its connections.
 */
export function callEndLog(direction: Direction): JsonObject {
  const fields = [
    `%DYNAMIC_METADATA(${metadata.namespace}:${metadata.call})%`,
    '%START_TIME(%s%6f)%',
    // The duration in microseconds is missing if the response was cut short, so the one in milliseconds is logged too.
    '%COMMON_DURATION(DS_RX_BEG:DS_TX_END:us)% %DURATION%',
    '%RESPONSE_CODE% %GRPC_STATUS_NUMBER% %RESPONSE_FLAGS% %PROTOCOL%',
    peers[direction],
    '%COMMON_DURATION(DS_RX_BEG:DS_TX_BEG:us)%',
  ];
  const logFormat = { textFormatSource: { inlineString: `${prefix}${fields.join(' ')}\n` } };
  const stderr = 'envoy.extensions.access_loggers.stream.v3.StderrAccessLog';
  const hasKey = { filter: metadata.namespace, path: [{ key: metadata.call }], value: { presentMatch: true } };
  return {
    ...extension('envoy.access_loggers.stderr', stderr, { logFormat }),
    filter: { metadataFilter: { matcher: hasKey, matchIfKeyNotFound: false } },
  };
}

/**
 * If the line reports the end of a call, passes it to `ends` and returns true. Returns false for Envoy's own log lines.
 */
export function reportCallEnd(line: string, ends: CallEnds): boolean {
  if (!line.startsWith(prefix)) return false;
  const [, key = '', ...fields] = line.split(' ').map((field) => (field === '-' ? undefined : field));
  ends.ended(key, callEndOf(fields));
  return true;
}

function callEndOf(fields: readonly (string | undefined)[]): CallEnd {
  const [begunAtUs, tookUs, tookMs, status, grpcStatus, flags, protocol, peerAddress, firstByteUs] = fields;
  return {
    begunAtMs: Number(begunAtUs) / 1000,
    tookMs: tookUs === undefined ? Number(tookMs ?? 0) : Number(tookUs) / 1000,
    firstByteMs: firstByteUs === undefined ? undefined : Number(firstByteUs) / 1000,
    status: Number(status ?? 0),
    grpcStatus: grpcStatus === undefined ? undefined : Number(grpcStatus),
    flags,
    httpVersion: protocol?.slice('HTTP/'.length),
    peerAddress,
  };
}
