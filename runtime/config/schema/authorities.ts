/** Validates a setting that holds concatenated PEM certificates of CAs. */

import { X509Certificate } from 'node:crypto';

const maxCertificates = 64;
const block = /-----BEGIN ([A-Z0-9 ]+)-----[\s\S]*?-----END \1-----/g;

/**
 * Returns what is wrong with the certificates, or undefined if the text is valid or empty. Text between PEM blocks is
 * ignored.
 */
export function authoritiesProblem(pem: string): string | undefined {
  if (pem.trim() === '') return undefined;
  const blocks = [...pem.matchAll(block)];
  const other = blocks.find(([, label]) => label !== 'CERTIFICATE');
  if (other !== undefined) return `holds a ${other[1]}; only certificates belong there`;
  if (blocks.length === 0) return 'holds no certificate: write PEM, from -----BEGIN CERTIFICATE----- on';
  if (pem.replaceAll(block, '').includes('-----'))
    return 'holds a certificate that is cut off: a BEGIN or END is missing';
  if (blocks.length > maxCertificates)
    return `holds ${blocks.length} certificates; at most ${maxCertificates} are allowed`;
  const broken = blocks.findIndex(([text]) => !isCertificate(text));
  return broken === -1 ? undefined : `certificate ${broken + 1} cannot be read`;
}

function isCertificate(pem: string): boolean {
  try {
    return new X509Certificate(pem).subject !== undefined;
  } catch {
    return false;
  }
}
