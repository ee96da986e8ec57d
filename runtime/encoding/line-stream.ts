/**
 * The wire format of the stream between the operator and its sidecars: one JSON value per line, over TLS. An empty line
 * is a heartbeat.
 */

/** The protocol name that both ends negotiate by ALPN. */
export const lineProtocol = 'json-lines/1';

/** The maximum length of a line, in bytes. */
export const longestLine = { fromClient: 64 * 1024, fromServer: 1024 * 1024 } as const;

/** Each end writes a line at least every `everyMs`, and closes the stream if it receives nothing for `silenceMs`. */
export const heartbeat = {
  server: { everyMs: 8_000, silenceMs: 75_000 },
  client: { everyMs: 20_000, silenceMs: 20_000 },
} as const;

export function lineOf(message: object): Buffer {
  return Buffer.from(`${JSON.stringify(message)}\n`);
}
