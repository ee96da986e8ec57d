/** Makes a caller's text fit for an audit line or a span. */

import { plainText } from '../../encoding/plain-text.ts';

const maxLength = 256;

/** Nearly all texts, which need no more than this test. */
const simple = /^[!-~]{0,256}$/;

/** The start of a JWT: `{"` in base64url, up to a dot. */
const jwt = /eyJ[\w-]{4,}\.[\w.-]*/g;

/** One line of at most 256 characters, without control characters, and without a JWT that a caller put where none belongs. */
export function cleanText(text: string): string {
  const plain = simple.test(text) ? text : plainText(text, maxLength);
  return plain.includes('eyJ') ? plain.replaceAll(jwt, '[token]') : plain;
}

/** A copy for keeping: a part of a string keeps all of that string in memory. */
export function copyOf(part: string): string {
  return Buffer.from(part).toString();
}

/** Without query, fragment and parameters, such as `;jsessionid=`. */
export function pathOf(sent: string): string {
  const end = sent.search(/[?#;]/);
  return cleanText(end === -1 ? sent : copyOf(sent.slice(0, end)));
}

/** Host and port, without a user and password before them. */
export function hostOf(authority: string): string {
  const at = authority.lastIndexOf('@');
  return pathOf(at === -1 ? authority : copyOf(authority.slice(at + 1)));
}
