/** How Envoy tells the end of a call: a line of an access log on standard error, which the supervisor reads anyway. */

import type { Direction } from '../decision.ts';
import { traceparentLength } from '../trace/traceparent.ts';
import { extension, type JsonObject } from './names.ts';

export interface CallEnd {
  /** When Envoy got the first byte, by the wall clock. */
  readonly begunAtMs: number;
  readonly tookMs: number;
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
  /** `traceparent` is the header as the processor left it. `read` parses the rest of the line. */
  ended(direction: Direction, traceparent: string, read: () => CallEnd): void;
  /** Envoy's process has ended, and every call with it. */
  allEnded(): void;
}

/** No level of Envoy's own log is called so. Both have the same length. */
const prefixes: Readonly<Record<Direction, string>> = { inbound: 'call < ', outbound: 'call > ' };
const keyEnd = prefixes.inbound.length + traceparentLength;

const peers: Readonly<Record<Direction, string>> = {
  inbound: '%DOWNSTREAM_DIRECT_REMOTE_ADDRESS_WITHOUT_PORT%',
  outbound: '%UPSTREAM_REMOTE_ADDRESS_WITHOUT_PORT%',
};

/** It depends on no setting, since a changed listener would end its connections. */
export function callEndLog(direction: Direction): JsonObject {
  const fields = [
    `%REQ(TRACEPARENT):${traceparentLength}%`,
    '%START_TIME(%s%6f)%',
    // The finer one is missing if the answer was cut short.
    '%COMMON_DURATION(DS_RX_BEG:DS_TX_END:us)% %DURATION%',
    '%RESPONSE_CODE% %GRPC_STATUS_NUMBER% %RESPONSE_FLAGS% %PROTOCOL%',
    peers[direction],
  ];
  const logFormat = { textFormatSource: { inlineString: `${prefixes[direction]}${fields.join(' ')}\n` } };
  const stderr = 'envoy.extensions.access_loggers.stream.v3.StderrAccessLog';
  return {
    ...extension('envoy.access_loggers.stderr', stderr, { logFormat }),
    filter: { headerFilter: { header: { name: 'traceparent', presentMatch: true } } },
  };
}

/** False if the line is one of Envoy's own log. */
export function tellCallEnd(line: string, ends: CallEnds): boolean {
  const direction = line.startsWith(prefixes.inbound) ? 'inbound' : 'outbound';
  if (!line.startsWith(prefixes[direction])) return false;
  ends.ended(direction, line.slice(prefixes[direction].length, keyEnd), () => callEndOf(line.slice(keyEnd + 1)));
  return true;
}

function callEndOf(text: string): CallEnd {
  const fields = text.split(' ').map((field) => (field === '-' ? undefined : field));
  const [begunAtUs, tookUs, tookMs, status, grpcStatus, flags, protocol, peerAddress] = fields;
  return {
    begunAtMs: Number(begunAtUs) / 1000,
    tookMs: tookUs === undefined ? Number(tookMs ?? 0) : Number(tookUs) / 1000,
    status: Number(status ?? 0),
    grpcStatus: grpcStatus === undefined ? undefined : Number(grpcStatus),
    flags,
    httpVersion: protocol?.slice('HTTP/'.length),
    peerAddress,
  };
}
