/** Computes SHA-256 digests. */

import { hash } from 'node:crypto';

/** Returns 64 lower-case hex characters. A string is hashed as UTF-8. */
export function sha256Hex(text: string | Uint8Array): string {
  return hash('sha256', text);
}
