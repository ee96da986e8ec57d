/**
 * Sanitizes text from a request before it goes into an audit line or a span. It limits the length and removes control
 * characters and the parts that may hold secrets.
 */

import { plainText } from '../../encoding/plain-text.ts';

const maxLength = 256;

/** The fast path. Nearly all texts are short printable ASCII, which needs no further cleaning. */
const simple = /^[!-~]{0,256}$/;

/** Matches a JWT by its start, which is `{"` in base64url, and the dot after its header. */
const jwt = /eyJ[\w-]{4,}\.[\w.-]*/g;

/** Returns one line of at most 256 characters without control characters. Any JWT in it is replaced by `[token]`. */
export function cleanText(text: string): string {
  const plain = simple.test(text) ? text : plainText(text, maxLength);
  return plain.includes('eyJ') ? plain.replaceAll(jwt, '[token]') : plain;
}

/** Copies a substring that is going to be kept. In V8 a substring keeps the whole original string in memory. */
export function copyOf(part: string): string {
  return Buffer.from(part).toString();
}

/** Returns the path without query, fragment and parameters such as `;jsessionid=`. */
export function pathOf(sent: string): string {
  const end = sent.search(/[?#;]/);
  return cleanText(end === -1 ? sent : copyOf(sent.slice(0, end)));
}

/** Returns the host and port without any `user:password@` before them. */
export function hostOf(authority: string): string {
  const at = authority.lastIndexOf('@');
  return pathOf(at === -1 ? authority : copyOf(authority.slice(at + 1)));
}
