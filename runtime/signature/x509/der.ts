/**
 * A strict reader for DER (ITU-T X.690). It rejects encodings that only BER allows, so that two parsers cannot read the
 * same certificate differently.
 */

export const tags = Object.freeze({
  boolean: 0x01,
  integer: 0x02,
  bitString: 0x03,
  octetString: 0x04,
  oid: 0x06,
  utcTime: 0x17,
  generalizedTime: 0x18,
  sequence: 0x30,
});

/** `primitive` and `constructed` return the tag byte of the context-specific tag `[n]`. */
export const primitive = (n: number): number => 0x80 | n;
export const constructed = (n: number): number => 0xa0 | n;

/** Thrown when the input is not DER or has an unexpected structure. `certificate.ts` catches it. */
export class DerError extends Error {
  override readonly name = 'DerError';
}

export interface Element {
  readonly tag: number;
  readonly content: Uint8Array;
  /** The whole element, including its tag and length. */
  readonly encoded: Uint8Array;
}

/** Splits concatenated elements. Throws `DerError`. */
export function elements(bytes: Uint8Array): readonly Element[] {
  const found: Element[] = [];
  for (let at = 0; at < bytes.length; ) {
    const element = elementAt(bytes, at);
    found.push(element);
    at += element.encoded.length;
  }
  return found;
}

/** Requires exactly one element with this tag. Throws `DerError`. */
export function only(bytes: Uint8Array, tag: number): Element {
  const element = elementAt(bytes, 0);
  if (element.tag !== tag || element.encoded.length !== bytes.length)
    throw new DerError('another element was expected');
  return element;
}

/** Reads a list of elements in order. */
export interface Cursor {
  /** Returns the next element. Throws `DerError` if it is missing or has none of these tags. */
  required(...tag: readonly number[]): Element;
  optional(tag: number): Element | undefined;
  /** Throws `DerError` if any element is left. */
  end(): void;
}

export function cursor(bytes: Uint8Array): Cursor {
  const all = elements(bytes);
  let at = 0;
  return {
    required(...expected) {
      const element = all[at];
      if (element === undefined || !expected.includes(element.tag)) throw new DerError('another element was expected');
      at += 1;
      return element;
    },
    optional(tag) {
      const element = all[at];
      if (element?.tag !== tag) return undefined;
      at += 1;
      return element;
    },
    end() {
      if (at < all.length) throw new DerError('there is more than was expected');
    },
  };
}

const maxDepth = 32;

/** Throws `DerError` unless the bytes and all nested elements have valid DER tags and lengths. */
export function checkDer(bytes: Uint8Array, depth = 1): void {
  if (depth > maxDepth) throw new DerError('it is nested too deeply');
  for (const { tag, content } of elements(bytes)) if ((tag & 0x20) !== 0) checkDer(content, depth + 1);
}

function elementAt(bytes: Uint8Array, at: number): Element {
  const tag = byteAt(bytes, at);
  if ((tag & 0x1f) === 0x1f) throw new DerError('tags above 30 are not supported');
  const first = byteAt(bytes, at + 1);
  const lengthBytes = first < 0x80 ? 0 : first & 0x7f;
  // 0x80 is BER's indefinite length. A four-byte length would exceed any input that we accept.
  if (first === 0x80 || lengthBytes > 3) throw new DerError('a length is not DER');
  let length = first;
  if (lengthBytes > 0) {
    length = 0;
    for (let i = 0; i < lengthBytes; i++) length = length * 256 + byteAt(bytes, at + 2 + i);
    const isShortest = length >= 0x80 && length >= 256 ** (lengthBytes - 1);
    if (!isShortest) throw new DerError('a length is not DER');
  }
  const start = at + 2 + lengthBytes;
  if (start + length > bytes.length) throw new DerError('it ends too early');
  return { tag, content: bytes.subarray(start, start + length), encoded: bytes.subarray(at, start + length) };
}

function byteAt(bytes: Uint8Array, at: number): number {
  const byte = bytes[at];
  if (byte === undefined) throw new DerError('it ends too early');
  return byte;
}

/** Reads a BOOLEAN. DER allows only 0x00 and 0xff (X.690 section 11.1). */
export function booleanOf({ content }: Element): boolean {
  const [byte] = content;
  if (content.length !== 1 || (byte !== 0x00 && byte !== 0xff)) throw new DerError('a boolean is not DER');
  return byte === 0xff;
}

/** Reads an INTEGER between 0 and 2^31 - 1. */
export function smallIntegerOf({ content }: Element): number {
  const [first = 0x80, second = 0x80] = content;
  const isShortest = content.length === 1 || first !== 0 || second >= 0x80;
  if (first >= 0x80 || content.length > 4 || !isShortest) throw new DerError('a number is out of range');
  return content.reduce((value, byte) => value * 256 + byte, 0);
}

/** Reads an OID in dotted form, such as `2.5.29.15`. OIDs longer than 64 bytes are rejected. */
export function oidOf({ content }: Element): string {
  if (content.length === 0 || content.length > 64) throw new DerError('an object identifier is out of range');
  const arcs: number[] = [];
  let value = 0;
  for (const [at, byte] of content.entries()) {
    if (value === 0 && byte === 0x80) throw new DerError('an object identifier is not DER');
    value = value * 128 + (byte & 0x7f);
    const isLast = byte < 0x80;
    if (!isLast && at === content.length - 1) throw new DerError('it ends too early');
    if (isLast) {
      arcs.push(value);
      value = 0;
    }
  }
  const [joined = 0, ...rest] = arcs;
  const root = Math.min(2, Math.floor(joined / 40));
  return [root, joined - root * 40, ...rest].join('.');
}

/**
 * Reads a UTCTime or GeneralizedTime as epoch milliseconds. Only the forms of RFC 5280 section 4.1.2.5 are accepted.
 */
export function timeOf(element: Element): number {
  const text = latin1(element.content);
  const digits = element.tag === tags.utcTime ? `${Number(text.slice(0, 2)) < 50 ? '20' : '19'}${text}` : text;
  const [, year, month, day, hour, minute, second] = /^(\d{4})(\d\d)(\d\d)(\d\d)(\d\d)(\d\d)Z$/.exec(digits) ?? [];
  const iso = `${year}-${month}-${day}T${hour}:${minute}:${second}.000Z`;
  const time = Date.parse(iso);
  if (Number.isNaN(time) || new Date(time).toISOString() !== iso) throw new DerError('a time is invalid');
  return time;
}

export const latin1 = (bytes: Uint8Array): string => Buffer.from(bytes).toString('latin1');
