/**
 * Writes compact, sorted JSON exactly as Go's `encoding/json` writes maps. This differs from RFC 8785, and is needed to
 * verify signatures that a Go program made.
 */

import { type JsonStyle, styledJson } from './canonical-json.ts';
import { unicodeEscape } from './plain-text.ts';

/**
 * Sorts members by their UTF-8 bytes, escapes `<`, `>`, `&`, U+2028 and U+2029, and keeps the sign of `-0`. Other
 * numbers are written as in ECMAScript. Throws `TypeError` for the same values as `canonicalJson`.
 */
export function goJson(value: unknown): string {
  return styledJson(value, style);
}

/** The characters that Go escapes in addition to those JSON requires. */
const escapes = ['<', '>', '&', '\u2028', '\u2029'].map((char) => [char, unicodeEscape(char)] as const);

const style: JsonStyle = { compare: byCodePoint, string: goString, number: goNumber };

function goString(value: string): string {
  const text = JSON.stringify(value);
  if (!/[<>&\u2028\u2029]/.test(text)) return text;
  return escapes.reduce((left, [char, escape]) => left.replaceAll(char, escape), text);
}

function goNumber(value: number): string {
  return Object.is(value, -0) ? '-0' : JSON.stringify(value);
}

/** UTF-8 sorts by code point. UTF-16 does not: its surrogates encode the highest code points but sort before U+E000. */
function byCodePoint(a: string, b: string): number {
  const length = Math.min(a.length, b.length);
  for (let at = 0; at < length; at++) {
    const left = a.charCodeAt(at);
    const right = b.charCodeAt(at);
    if (left !== right) return rank(left) - rank(right);
  }
  return a.length - b.length;
}

function rank(unit: number): number {
  const isSurrogate = unit >= 0xd800 && unit <= 0xdfff;
  return isSurrogate ? unit + 0x10000 : unit;
}
