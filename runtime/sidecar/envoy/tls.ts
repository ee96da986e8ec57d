/**
 * Configures mutual TLS between pods. Envoy presents the pod's X.509-SVID, and accepts a peer whose SVID comes from a
 * trusted domain.
 */

import { extension, type JsonObject, secretNames } from './names.ts';
import { certificateOf, type TlsIdentity, trustOf } from './secrets.ts';

const contexts = 'envoy.extensions.transport_sockets.tls.v3';
const socket = 'envoy.transport_sockets.tls';
const tlsParams: JsonObject = { tlsMinimumProtocolVersion: 'TLSv1_2', tlsMaximumProtocolVersion: 'TLSv1_3' };

/** Certificates come by SDS, so a rotation affects new handshakes and leaves open connections alone. */
export const inboundTls: JsonObject = extension(socket, `${contexts}.DownstreamTlsContext`, {
  requireClientCertificate: true,
  // A resumed session would skip the certificate check, although the certificate may have expired or its domain may no
  // longer be trusted.
  disableStatelessSessionResumption: true,
  disableStatefulSessionResumption: true,
  commonTlsContext: {
    tlsParams,
    // The server's order wins. HTTP/2 is forwarded to the application as is, so only clients that offer nothing else (gRPC) get it.
    alpnProtocols: ['http/1.1', 'h2'],
    tlsCertificateSdsSecretConfigs: [bySds(secretNames.identity)],
    validationContextSdsSecretConfig: bySds(secretNames.trust),
  },
});

/**
 * Embeds the identity instead of using SDS. A new identity then makes a new cluster, so no request reuses a connection of the
 * old one, and active requests finish on theirs. ALPN follows the request's protocol.
 */
export function outboundTls(identity: TlsIdentity): JsonObject {
  return extension(socket, `${contexts}.UpstreamTlsContext`, {
    // Turns session resumption off, for the same reason as in `inboundTls`.
    maxSessionKeys: 0,
    commonTlsContext: {
      tlsParams,
      tlsCertificates: [certificateOf(identity)],
      validationContext: trustOf(identity),
    },
  });
}

function bySds(name: string): JsonObject {
  return { name, sdsConfig: { resourceApiVersion: 'V3', ads: {} } };
}
