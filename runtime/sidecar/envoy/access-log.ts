/**
 * Configures Envoy's access log, which has one JSON line for each request or TCP connection. It leaves out query
 * strings and any header that may contain a secret.
 */

import type { Direction } from '../decision.ts';
import type { Intent } from './intent.ts';
import { extension, type JsonObject } from './names.ts';

const stdout = 'envoy.extensions.access_loggers.stream.v3.StdoutAccessLog';

/** The fields that request lines and connection lines share. `flags` is Envoy's code for the cause of a failure. */
const connection: JsonObject = {
  time: '%START_TIME%',
  source: '%DOWNSTREAM_DIRECT_REMOTE_ADDRESS%',
  destination: '%DOWNSTREAM_LOCAL_ADDRESS%',
  upstream: '%UPSTREAM_HOST%',
  cluster: '%UPSTREAM_CLUSTER%',
  peer: '%DOWNSTREAM_PEER_URI_SAN%',
  upstreamPeer: '%UPSTREAM_PEER_URI_SAN%',
  flags: '%RESPONSE_FLAGS%',
  received: '%BYTES_RECEIVED%',
  sent: '%BYTES_SENT%',
  durationMs: '%DURATION%',
};

/**
 * The additional fields of a request line. Values are truncated, so that a caller cannot fill the log with 60 KiB
 * lines.
 */
const request: JsonObject = {
  method: '%REQ(:METHOD):32%',
  authority: '%REQ(:AUTHORITY):256%',
  path: '%PATH(NQ):1024%',
  protocol: '%PROTOCOL%',
  status: '%RESPONSE_CODE%',
  details: '%RESPONSE_CODE_DETAILS%',
  requestId: '%REQ(X-REQUEST-ID):64%',
};

/** Returns the access loggers for HTTP requests. The list is empty if the access log is turned off. */
export function accessLog(direction: Direction, intent: Intent): JsonObject[] {
  return lines(intent, { log: 'access', direction, ...connection, ...request });
}

/** Returns the access loggers for connections that are proxied or refused as plain TCP. */
export function connectionLog(direction: Direction, intent: Intent): JsonObject[] {
  return lines(intent, { log: 'connection', direction, ...connection, serverName: '%REQUESTED_SERVER_NAME%' });
}

function lines({ accessLog: isWanted }: Intent, jsonFormat: JsonObject): JsonObject[] {
  if (!isWanted) return [];
  return [extension('envoy.access_loggers.stdout', stdout, { logFormat: { jsonFormat } })];
}
