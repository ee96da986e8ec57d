/** Parses PEM certificates. An invalid block does not affect the others. */

import { bytesOfBase64 } from '../../encoding/base64.ts';
import { type Certificate, certificateOf } from './certificate.ts';

export interface PemCertificates {
  /** The certificates, in the order in which they appear in the text. */
  readonly certificates: readonly Certificate[];
  /** A message for each CERTIFICATE block that cannot be parsed. */
  readonly problems: readonly string[];
}

const begin = '-----BEGIN CERTIFICATE-----';
const end = '-----END CERTIFICATE-----';

/** Parses every CERTIFICATE block, and ignores other blocks and the text between blocks. Never throws. */
export function pemCertificates(text: string): PemCertificates {
  const [, ...blocks] = text.split(begin);
  const read = blocks.map((block, at) => {
    const until = block.indexOf(end);
    const found = until < 0 ? 'it has no end' : certificateIn(block.slice(0, until).replaceAll(/\s+/g, ''));
    return typeof found === 'string' ? `PEM block ${at + 1} is left out: ${found}` : found;
  });
  return partitioned(read);
}

export function partitioned(read: readonly (Certificate | string)[]): PemCertificates {
  return {
    certificates: read.filter((each) => typeof each !== 'string'),
    problems: read.filter((each) => typeof each === 'string'),
  };
}

/** Parses a certificate from standard base64, or returns a string that says why it cannot. */
export function certificateIn(base64: string): Certificate | string {
  const der = bytesOfBase64(base64);
  return der === undefined ? 'it is not base64' : certificateOf(der);
}
