/** Normalizes a request's path, so that an open path stays open for a client that writes it as `//healthz` or `/a/../healthz`. */

/** Removes empty segments and resolves dot segments. The query is kept as it was sent. */
export function normalPath(sent: string): string {
  const [path = ''] = sent.split('?', 1);
  if (!path.startsWith('/') || !/\/(?:\/|\.|%2e)/i.test(path)) return sent;
  return new URL(`http://host${path.replaceAll(/\/+/g, '/')}`).pathname + sent.slice(path.length);
}
