/** Why a signature does not verify, and what to do. */

import type { SignatureReason } from '../../api/conditions.ts';
import type { Meanings } from './meanings.ts';

export const signatureMeanings: Meanings<SignatureReason> = {
  'malformed-json':
    'The card is not a JSON object in UTF-8, or it contains a string or number that parsers read differently. The detail names the line. Fix the program that writes the card.',
  'duplicate-member':
    'A member occurs twice in one object of the card or of the protected header. Remove one of them, because parsers disagree about which counts.',
  'limit-exceeded':
    'The card exceeds 1 MiB, 64 levels of nesting, 8 signatures or 8 certificates. Make it smaller, and remove old signatures and unneeded certificates.',
  'no-signature':
    'The card has no usable list of signatures. Sign it, and check that the agent serves the signed file.',
  'malformed-signature':
    'An entry of `signatures` does not follow RFC 7515. For example, it is not an object, a value is not unpadded base64url, or both headers have the same name. Sign the card again, and check whether a proxy rewrites it.',
  'crit-not-supported': 'A header has `crit` or `b64`. Sign without these extensions.',
  'alg-not-allowed':
    '`alg` is missing, or is not one of RS256, RS384, RS512, ES256, ES384 and ES512. Use ES256 or RS256. `PS*`, `HS*`, `none` and EdDSA are refused.',
  'alg-key-mismatch':
    'The key of the leaf certificate has another type or curve than `alg` needs. ES256 needs P-256, ES384 needs P-384, ES512 needs P-521, and RS* needs RSA.',
  'x5c-missing':
    "The protected header has no certificates, so the key cannot be traced to the trust bundle. Put the SVID's chain into `x5c`. `jku` and `kid` are not enough.",
  'x5c-malformed':
    'An entry of `x5c` is not exactly one certificate as base64-encoded DER, or the chain is too long. Do not use PEM, line breaks or base64url. Each certificate must be version 3 and have no duplicate extension, and the leaf must come first.',
  'no-trust-anchors':
    "The trust bundle contains no certificate that can be the root of a chain. Check the bundle's ConfigMap. It is normal for it to be empty until SPIRE has started.",
  'untrusted-chain':
    'The chain is out of order, lacks an intermediate, or does not lead to a certificate in the trust bundle. It may come from another SPIRE, or its root may have been removed. List the leaf first and then each issuer, and sign again after the root is rotated.',
  expired:
    'A certificate in the chain has expired. Sign the card again with the current SVID, and do so before each SVID expires.',
  'not-yet-valid':
    'A certificate in the chain is not valid yet. The operator checks it again every minute. Compare the clocks, because no skew is tolerated.',
  'weak-key':
    'A certificate has an RSA key of fewer than 2048 bits, or a certificate authority has a key of an unsupported type. Use P-256, or RSA with at least 2048 bits.',
  'weak-signature-algorithm':
    'A certificate is signed with SHA-1, MD5 or an unknown algorithm. Issue it with SHA-256 or stronger.',
  'unsupported-critical-extension':
    'A certificate has a critical extension that the verifier does not support. Issue it without the extension, or do not mark the extension as critical.',
  'intermediate-not-ca':
    "An issuer in the chain is not a certificate authority. A workload's certificate cannot issue other certificates, so include the real intermediate.",
  'pathlen-violated':
    'The chain has more intermediates than the path length of one of its authorities allows. Shorten the chain, or reissue that authority.',
  'name-constraints':
    'The name constraints of an authority do not permit this identity. Sign with an SVID of the trust domain that the authority covers.',
  'leaf-is-ca': "The first certificate is a certificate authority. Sign with the workload's SVID, and list it first.",
  'leaf-key-usage':
    'The key usage of the leaf is missing, does not allow digital signatures, or allows signing certificates. Use an X.509-SVID as SPIRE issues it.',
  'spiffe-id-invalid':
    'The leaf does not have exactly one URI, or that URI is not a SPIFFE ID with a path. Use an X.509-SVID. Its ID must be in lower case, without a query, dot segments or a final slash.',
  'signature-invalid':
    'The signature does not have the format that its algorithm requires. An ECDSA signature must be the raw values r and s, not DER. Check that it is not truncated.',
  'payload-mismatch':
    'The signature does not match this card and this key. Either the card was changed after it was signed, or another key signed it. Sign exactly the card that the agent serves.',
};
