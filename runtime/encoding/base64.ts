/** Decodes only canonical base64, and rejects the variations that RFC 4648 lets a decoder accept. */

/**
 * Decodes standard base64 with padding. Returns undefined for line breaks, the URL alphabet or non-zero trailing bits.
 */
export function bytesOfBase64(text: string): Buffer | undefined {
  const bytes = Buffer.from(text, 'base64');
  return bytes.toString('base64') === text ? bytes : undefined;
}

/** Decodes base64url without padding, as JWS writes it (RFC 7515 section 2). Returns undefined for any other text. */
export function bytesOfBase64Url(text: string): Buffer | undefined {
  const bytes = Buffer.from(text, 'base64url');
  return bytes.toString('base64url') === text ? bytes : undefined;
}
