/** What both ends of a stream of JSON lines over TLS agree on. An empty line says that its sender is alive. */

/** Negotiated by ALPN. */
export const lineProtocol = 'json-lines/1';

/** The longest line, in bytes. */
export const longestLine = { fromClient: 64 * 1024, fromServer: 1024 * 1024 } as const;

/** Each end writes a line this often, and ends a stream on which it has heard nothing for `silenceMs`. */
export const heartbeat = {
  server: { everyMs: 8_000, silenceMs: 75_000 },
  client: { everyMs: 20_000, silenceMs: 20_000 },
} as const;

export function lineOf(message: object): Buffer {
  return Buffer.from(`${JSON.stringify(message)}\n`);
}
