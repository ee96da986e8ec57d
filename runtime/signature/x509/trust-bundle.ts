/** Reads trust anchors from PEM or a SPIFFE bundle document in a ConfigMap. */

import { sha256Hex } from '../../encoding/digest.ts';
import { isObject } from '../../encoding/json.ts';
import { type Json, parseStrictJson } from '../../encoding/strict-json.ts';
import type { Certificate } from './certificate.ts';
import { certificateIn, type PemCertificates, partitioned, pemCertificates } from './pem.ts';

export interface TrustBundle {
  /** The SHA-256 of the text, in hex. */
  readonly hash: string;
  /**
   * The distinct certificates, in their original order. Whether an anchor is a valid CA is checked only when a path
   * ends at it.
   */
  readonly anchors: readonly Certificate[];
  /** A message for each part that could not be used. */
  readonly warnings: readonly string[];
}

/** The byte limit is twice the maximum size of a ConfigMap. */
const limits = { bytes: 2 * 1024 * 1024, depth: 16 };
const maxWarnings = 20;

/** Parses PEM or a SPIFFE bundle document, and never throws. If there are no anchors, the first warning says why. */
export function parseTrustBundle(text: string): TrustBundle {
  const { certificates, problems: warnings } = text.trimStart().startsWith('{')
    ? spiffeAnchors(text)
    : pemAnchors(text);
  const distinct = [...new Map(certificates.map((anchor) => [anchor.fingerprint, anchor])).values()];
  const more = warnings.length - maxWarnings;
  const reported = more > 0 ? [...warnings.slice(0, maxWarnings), `${more} more parts could not be used`] : warnings;
  return { hash: sha256Hex(text), anchors: distinct, warnings: reported };
}

const none = (problem: string): PemCertificates => ({ certificates: [], problems: [problem] });
const isEmpty = ({ certificates, problems }: PemCertificates) => certificates.length + problems.length === 0;

function pemAnchors(text: string): PemCertificates {
  if (text.trim() === '') return none('it is empty');
  const found = pemCertificates(text);
  return isEmpty(found) ? none('it holds no PEM block CERTIFICATE and is not a SPIFFE bundle document') : found;
}

/**
 * Reads the first `x5c` value of each `x509-svid` key (SPIFFE Trust Domain and Bundle section 4, X509-SVID section
 * 6.2).
 */
function spiffeAnchors(text: string): PemCertificates {
  const parsed = parseStrictJson(Buffer.from(text), limits);
  if ('violation' in parsed) return none(`it is not a SPIFFE bundle document: ${parsed.violation.message}`);
  const keys = isObject(parsed.value) ? parsed.value['keys'] : undefined;
  if (!Array.isArray(keys)) return none('it is not a SPIFFE bundle document: it has no list of keys');
  const found = partitioned((keys as readonly Json[]).flatMap((key, at) => keyAnchor(key, at + 1)));
  return isEmpty(found) ? none('it has no key for the use x509-svid: nothing is trusted') : found;
}

function keyAnchor(key: Json, number: number): readonly (Certificate | string)[] {
  if (!isObject(key) || key['use'] !== 'x509-svid') return [];
  const { x5c } = key;
  const first: Json | undefined = Array.isArray(x5c) ? (x5c as readonly Json[])[0] : undefined;
  if (typeof first !== 'string') return [`key ${number} is left out: it has no x5c`];
  const read = certificateIn(first);
  return [typeof read === 'string' ? `key ${number} is left out: ${read}` : read];
}

/** The ConfigMap keys under which SPIRE and its installers write the bundle. */
const usualKeys = ['bundle.crt', 'bundle.spiffe'];

/**
 * Returns the bundle in a ConfigMap's data. If `key` is empty, a usual key or else the only key is used. `binaryKeys`
 * lists the keys of `binaryData`, which are needed only for the error message.
 */
export function bundleText(
  data: Readonly<Record<string, string>>,
  key: string,
  binaryKeys: readonly string[] = [],
): { readonly text: string; readonly key: string } | { readonly problem: string } {
  const keys = Object.keys(data).sort();
  const found =
    key === '' ? (usualKeys.find((usual) => keys.includes(usual)) ?? (keys.length === 1 ? keys[0] : undefined)) : key;
  const text = found !== undefined && Object.hasOwn(data, found) ? data[found] : undefined;
  if (found !== undefined && text !== undefined) return { text, key: found };
  const held = heldText(keys, binaryKeys);
  return {
    problem: key === '' ? `none of its keys is known to hold a trust bundle; ${held}` : `it has no key ${key}; ${held}`,
  };
}

function heldText(keys: readonly string[], binaryKeys: readonly string[]): string {
  const listed = (names: readonly string[]) => names.slice(0, 10).join(', ');
  if (keys.length > 0) return `it has ${listed(keys)}`;
  if (binaryKeys.length > 0) return `it has ${listed(binaryKeys)} as binaryData; a bundle must be text under data`;
  return 'it holds nothing yet';
}
