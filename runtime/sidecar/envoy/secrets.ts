/**
 * Converts the pod's SPIFFE identity into the secrets that Envoy gets through its Secret Discovery Service (SDS): a
 * certificate with its key, and the trust bundles.
 */

import { extension, type JsonObject, type Named, secretNames } from './names.ts';

/** An X.509-SVID with the bundles that came with it. */
export interface TlsIdentity {
  /** PEM, leaf first. */
  readonly chain: string;
  /** PEM, PKCS #8. */
  readonly key: string;
  /**
   * The CA certificates in PEM, keyed by trust domain (such as `example.org`), for our own domain and the federated
   * ones.
   */
  readonly bundles: ReadonlyMap<string, string>;
}

const validator = 'envoy.extensions.transport_sockets.tls.v3.SPIFFECertValidatorConfig';

/**
 * Returns an empty list if there is no identity. The discovery server then sends nothing, and listeners keep waiting.
 */
export function secrets(identity: TlsIdentity | undefined): readonly Named[] {
  if (identity === undefined) return [];
  return [
    { name: secretNames.identity, tlsCertificate: certificateOf(identity) },
    { name: secretNames.trust, validationContext: trustOf(identity) },
  ];
}

/** Builds Envoy's `TlsCertificate`. */
export function certificateOf({ chain, key }: TlsIdentity): JsonObject {
  return { certificateChain: { inlineString: chain }, privateKey: { inlineString: key } };
}

/**
 * Builds Envoy's `CertificateValidationContext`. A peer's certificate must have exactly one SPIFFE ID, in one of the
 * listed trust domains, and must be issued by a CA of that same domain.
 */
export function trustOf(identity: TlsIdentity): JsonObject {
  const bundles = [...identity.bundles].sort(([a], [b]) => (a < b ? -1 : 1));
  const trustDomains = bundles.map(([name, pem]) => ({ name, trustBundle: { inlineString: pem } }));
  return { customValidatorConfig: extension('envoy.tls.cert_validator.spiffe', validator, { trustDomains }) };
}
