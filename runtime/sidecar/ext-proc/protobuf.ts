/** The Protocol Buffers wire format, as far as the processor's two messages need it. What is written is Latin 1 text. */

/** The tag of a field with a length: text, bytes or a message. */
export const sized = (field: number): number => (field << 3) | 2;

/** The tag of a number, an enum or a boolean. */
export const numeric = (field: number): number => field << 3;

/** A field that holds these bytes. */
export function nested(field: number, content: string): string {
  return varint(sized(field)) + varint(content.length) + content;
}

/** A field that holds this number, from 0 to 2³¹ − 1. */
export function scalar(field: number, value: number): string {
  return varint(numeric(field)) + varint(value);
}

function varint(value: number): string {
  return value < 128 ? String.fromCharCode(value) : String.fromCharCode((value & 127) | 128) + varint(value >>> 7);
}

/** Steps through the fields of one message. Throws if the bytes are no message. */
export class Fields {
  /** Of the field that `next` found. */
  tag = 0;
  readonly #bytes: Buffer;
  readonly #end: number;
  #at: number;
  /** The current field's number, or its length. */
  #value = 0;

  constructor(bytes: Buffer, start = 0, end = bytes.length) {
    this.#bytes = bytes;
    this.#at = start;
    this.#end = end;
  }

  /** False at the end. */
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

  /** A copy, so it keeps no other part of the message in memory. */
  text(encoding: 'latin1' | 'utf8'): string {
    return this.#bytes.toString(encoding, this.#at - this.#value, this.#at);
  }

  isTrue(): boolean {
    return this.#value !== 0;
  }

  /** Exact up to 2⁵³, which no length reaches. */
  #varint(): number {
    let value = 0;
    for (let scale = 1; this.#at < this.#end && scale < 2 ** 70; scale *= 128) {
      const byte = this.#bytes[this.#at++] ?? 0;
      value += (byte & 127) * scale;
      if (byte < 128) return value;
    }
    throw new Error('a number in a message has no end');
  }
}

/** By wire type. */
const fixedBytes: Readonly<Record<number, number>> = { 1: 8, 5: 4 };
