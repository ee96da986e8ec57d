/**
 * Envoy's listener filters, which find the original destination of a captured connection and detect its protocol from
 * its first bytes.
 */

import { extension, type JsonObject } from './names.ts';

const filters = 'envoy.extensions.filters.listener';

/** Restores the original destination. Must come first, because later filters depend on it. */
export const originalDestination: JsonObject = extension(
  'envoy.filters.listener.original_dst',
  `${filters}.original_dst.v3.OriginalDst`,
);

/**
 * Ports of protocols in which the server speaks first, such as SSH, SMTP and MySQL. Waiting for the client's first
 * bytes would only delay them.
 */
const serverFirstPorts: readonly number[] = [21, 22, 25, 110, 143, 587, 3306, 5900];

/** Detects TLS on all ports, since no server-first protocol is allowed inbound. */
export const inboundTlsInspector: JsonObject = extension(
  'envoy.filters.listener.tls_inspector',
  `${filters}.tls_inspector.v3.TlsInspector`,
);

/** Disables a listener filter on the server-first ports. The end of a port range is exclusive. */
const exceptServerFirstPorts: JsonObject = {
  filterDisabled: {
    orMatch: {
      rules: serverFirstPorts.map((port) => ({ destinationPortRange: { start: port, end: port + 1 } })),
    },
  },
};

/** Detects TLS, except on server-first ports. */
export const tlsInspector: JsonObject = { ...inboundTlsInspector, ...exceptServerFirstPorts };

/** Detects HTTP/1 and HTTP/2, except on server-first ports. */
export const httpInspector: JsonObject = {
  ...extension('envoy.filters.listener.http_inspector', `${filters}.http_inspector.v3.HttpInspector`),
  ...exceptServerFirstPorts,
};
