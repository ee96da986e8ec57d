/** How Envoy tells the end of a call: a line of an access log on standard error, which the supervisor reads anyway. */

import type { Direction } from '../decision.ts';
import { extension, type JsonObject, metadata } from './names.ts';

export interface CallEnd {
  /** When Envoy got the first byte, by the wall clock. */
  readonly begunAtMs: number;
  readonly tookMs: number;
  /** Until the answer's headers were sent. Undefined: they never were, or the sidecar itself answered. */
  readonly firstByteMs?: number | undefined;
  /** 0: there was no answer. */
  readonly status: number;
  readonly grpcStatus: number | undefined;
  /** Envoy's response flags, such as `UF,URX`. */
  readonly flags: string | undefined;
  /** `1.1` or `2`. */
  readonly httpVersion: string | undefined;
  /** Of the caller, or of what was called. */
  readonly peerAddress: string | undefined;
}

/** Who is told of ends. */
export interface CallEnds {
  /** `key` is what the processor put into the call's dynamic metadata. No caller, application or called host sees or sets it. */
  ended(key: string, end: CallEnd): void;
  /** Envoy's process has ended, and every call with it. */
  allEnded(): void;
}

/** Waits for the end of one call. Exactly one of its methods is called, once, and none may throw. */
export interface CallEndListener {
  ended(end: CallEnd): void;
  /** Envoy's process ended during the call. */
  cut(): void;
  /** The end was not told in time, and the call is forgotten. */
  lost(): void;
}

/** No level of Envoy's own log is called so. */
const prefix = 'call ';

const peers: Readonly<Record<Direction, string>> = {
  inbound: '%DOWNSTREAM_DIRECT_REMOTE_ADDRESS_WITHOUT_PORT%',
  outbound: '%UPSTREAM_REMOTE_ADDRESS_WITHOUT_PORT%',
};

/** It depends on no setting, since a changed listener would end its connections. */
export function callEndLog(direction: Direction): JsonObject {
  const fields = [
    `%DYNAMIC_METADATA(${metadata.namespace}:${metadata.call})%`,
    '%START_TIME(%s%6f)%',
    // The finer one is missing if the answer was cut short.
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

/** False if the line is one of Envoy's own log. */
export function tellCallEnd(line: string, ends: CallEnds): boolean {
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
