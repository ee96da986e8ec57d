/** Clears the caches of certificates and chains, so that a benchmark can measure verification from a cold start. */

import { clearCertificateCache } from './x509/certificate.ts';
import { clearChainCache } from './x509/chain.ts';

export function clearCaches(): void {
  clearCertificateCache();
  clearChainCache();
}
