/**
 * Decodes the Protocol Buffers responses of the SPIFFE Workload API. The other files in this folder validate their
 * contents.
 */

import { fromBinary } from '@bufbuild/protobuf';
import { messageOf } from '../grpc/messages.ts';

/** The fields that we read, typed as in `imports/protocols.ts`. */
interface Answers {
  readonly X509SVIDResponse: {
    readonly svids: readonly {
      readonly spiffeId: string;
      /** Concatenated DER, leaf first. */
      readonly x509Svid: Uint8Array;
      /** PKCS#8, DER. */
      readonly x509SvidKey: Uint8Array;
      readonly bundle: Uint8Array;
    }[];
    readonly crl: readonly Uint8Array[];
    readonly federatedBundles: Readonly<Record<string, Uint8Array>>;
  };
  readonly X509BundlesResponse: { readonly bundles: Readonly<Record<string, Uint8Array>> };
  readonly JWTSVIDResponse: { readonly svids: readonly { readonly spiffeId: string; readonly svid: string }[] };
  readonly JWTBundlesResponse: { readonly bundles: Readonly<Record<string, Uint8Array>> };
}

/** Returns undefined if `bytes` cannot be decoded. */
export function decodeResponse<N extends keyof Answers>(name: N, bytes: Uint8Array): Answers[N] | undefined {
  const description = messageOf(name);
  try {
    return fromBinary(description, bytes, { readUnknownFields: false }) as unknown as Answers[N];
  } catch {
    return undefined;
  }
}
