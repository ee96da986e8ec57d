/** Parses SPIFFE IDs by the strict grammar (SPIFFE-ID section 2), and reads the ID of a leaf certificate. */

import { plainText } from '../../encoding/plain-text.ts';
import { refusal, type SignatureRefusal } from '../refusal.ts';
import type { Certificate } from './certificate.ts';

export interface SpiffeId {
  /** The whole ID, such as `spiffe://example.org/ns/team1/sa/weather-agent`. */
  readonly text: string;
  readonly trustDomain: string;
}

const maxBytes = 2048;
const grammar = /^spiffe:\/\/([a-z0-9._-]{1,255})((?:\/[A-Za-z0-9._-]+)+)$/;

/** Returns whether the text is a valid name for a trust domain. */
export function isTrustDomain(text: string): boolean {
  return /^[a-z0-9._-]{1,255}$/.test(text);
}

/** Parses a workload's SPIFFE ID, which needs a path and a lower-case trust domain. */
export function parseSpiffeId(text: string): SpiffeId | undefined {
  if (text.length > maxBytes) return undefined;
  const [, trustDomain, path] = grammar.exec(text) ?? [];
  if (trustDomain === undefined || path === undefined) return undefined;
  const hasDots = path.split('/').some((segment) => segment === '.' || segment === '..');
  return hasDots ? undefined : { text, trustDomain };
}

/**
 * Returns the SPIFFE ID of an X.509-SVID. The certificate must have exactly one URI, counting URIs of every scheme
 * (X509-SVID section 2).
 */
export function spiffeIdOf({ names: { uris } }: Certificate): SpiffeId | SignatureRefusal {
  const [uri] = uris;
  if (uri === undefined || uris.length !== 1) {
    return refusal(
      'spiffe-id-invalid',
      `the leaf certificate has ${uris.length} URIs as names; an X.509-SVID has exactly one`,
    );
  }
  const shown = plainText(uri, 200);
  return (
    parseSpiffeId(uri) ??
    refusal('spiffe-id-invalid', `the URI of the leaf certificate is not the SPIFFE ID of a workload: ${shown}`)
  );
}
