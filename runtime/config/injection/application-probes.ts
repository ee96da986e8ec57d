/**
 * Encodes a probe of the application as a query on the sidecar's `/healthz`. The webhook rewrites TCP and HTTPS probes
 * to this form, and the sidecar parses it and probes the application on behalf of the kubelet.
 */

export interface ApplicationProbe {
  /**
   * A `tcp` probe succeeds if it can connect. An `https` probe succeeds on a status below 400, and does not verify the
   * certificate.
   */
  readonly kind: 'tcp' | 'https';
  readonly port: number;
  /** The path with its query. It is empty for `tcp`. */
  readonly path: string;
}

/** This is far more than any real pod has. */
export const maxApplicationProbes = 64;

/**
 * Returns a path such as `/healthz?tcp=8080` or `/healthz?https=8443/live?deep=1`. An older sidecar ignores the query
 * and reports its own health, which is equivalent to a TCP probe of the proxy, so older images keep working.
 */
export function healthPath(probe: ApplicationProbe): string {
  return `/healthz?${queryOf(probe)}`;
}

export function queryOf({ kind, port, path }: ApplicationProbe): string {
  return `${kind}=${port}${path}`;
}

/** Returns undefined if the query is not a probe, or if its path would need escaping. */
export function probeIn(query: string): ApplicationProbe | undefined {
  const [, tcp, https, path = ''] = /^(?:tcp=(\d{1,5})|https=(\d{1,5})(\/[!"$-~]*))$/.exec(query) ?? [];
  const port = Number(tcp ?? https);
  if (!(port >= 1 && port <= 65_535) || path.length > 1_024) return undefined;
  return { kind: tcp === undefined ? 'https' : 'tcp', port, path };
}
