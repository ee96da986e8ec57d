/**
 * A minimal reader and writer of the Protocol Buffers wire format, for the processor's request and response messages.
 * The writer returns bytes as Latin-1 strings.
 */

/** Returns the tag of a length-delimited field: a string, bytes or a message. */
export const sized = (field: number): number => (field << 3) | 2;

/** Returns the tag of a varint field: a number, an enum or a boolean. */
export const numeric = (field: number): number => field << 3;

/** Encodes a length-delimited field. */
export function nested(field: number, content: string): string {
  return varint(sized(field)) + varint(content.length) + content;
}

/** Encodes a varint field. `value` must be from 0 to 2³¹ − 1. */
export function scalar(field: number, value: number): string {
  return varint(numeric(field)) + varint(value);
}

function varint(value: number): string {
  return value < 128 ? String.fromCharCode(value) : String.fromCharCode((value & 127) | 128) + varint(value >>> 7);
}

/** A cursor over the fields of one message. It throws if the bytes are malformed. */
export class Fields {
  /** The tag of the current field. */
  tag = 0;
  readonly #bytes: Buffer;
  readonly #end: number;
  #at: number;
  /** The value of the current field if it is a varint, and otherwise its length. */
  #value = 0;

  constructor(bytes: Buffer, start = 0, end = bytes.length) {
    this.#bytes = bytes;
    this.#at = start;
    this.#end = end;
  }

  /** Moves to the next field. Returns false at the end of the message. */
  next(): boolean {
    if (this.#at === this.#end) return false;
    this.tag = this.#varint();
    const wireType = this.tag % 8;
    const fixed = fixedBytes[wireType];
    if (fixed === undefined && wireType !== 0 && wireType !== 2) throw new Error('a message has an unknown wire type');
    this.#value = fixed ?? this.#varint();
    if (wireType !== 0) this.#at += this.#value;
    if (this.#at > this.#end) throw new Error('a field is longer than its message');
    return true;
  }

  message(): Fields {
    return new Fields(this.#bytes, this.#at - this.#value, this.#at);
  }

  /** Returns a copy of the field, which does not keep the rest of the message in memory. */
  text(encoding: 'latin1' | 'utf8'): string {
    return this.#bytes.toString(encoding, this.#at - this.#value, this.#at);
  }

  isTrue(): boolean {
    return this.#value !== 0;
  }

  /** The result is exact up to 2⁵³, far above any valid length. */
  #varint(): number {
    let value = 0;
    for (let scale = 1; this.#at < this.#end && scale < 2 ** 70; scale *= 128) {
      const byte = this.#bytes[this.#at++] ?? 0;
      value += (byte & 127) * scale;
      if (byte < 128) return value;
    }
    throw new Error('a message has an unterminated varint');
  }
}

/** The size of fixed-width fields, keyed by wire type. */
const fixedBytes: Readonly<Record<number, number>> = { 1: 8, 5: 4 };
