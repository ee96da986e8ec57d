/** Parses untrusted JSON with size and depth limits, and accepts only what all parsers read alike (I-JSON, RFC 7493). */

import { truncated, unicodeEscape } from './plain-text.ts';

export type Json = null | boolean | number | string | readonly Json[] | JsonObject;

/** Every member is an own property, even one named `__proto__`. */
export interface JsonObject {
  readonly [name: string]: Json;
}

export interface JsonLimits {
  /** The maximum size of the text. */
  readonly bytes: number;
  /** Maximum nesting. The outermost object or array counts as one. */
  readonly depth: number;
}

/**
 * Why a text was rejected. The kinds are:
 * - `encoding`: the text is not UTF-8.
 * - `syntax`: the text is not JSON (RFC 8259).
 * - `duplicate`: an object has two members whose names are equal after unescaping.
 * - `value`: a string has a lone surrogate, or a number does not fit in a double.
 * - `limit`: the text is too large or too deeply nested.
 */
export interface JsonViolation {
  readonly kind: 'encoding' | 'syntax' | 'duplicate' | 'value' | 'limit';
  /** A sentence without a full stop. Quoted input is truncated and escaped. */
  readonly message: string;
}

/**
 * Returns the parsed value or the reason for rejecting the text. Invalid input never throws. A byte order mark is a
 * syntax error.
 */
export function parseStrictJson(
  bytes: Uint8Array,
  limits: JsonLimits,
): { readonly value: Json } | { readonly violation: JsonViolation } {
  try {
    if (bytes.length > limits.bytes) throw new Refused('limit', `it is larger than ${limits.bytes} bytes`);
    const parser = new Parser(decoded(bytes), limits.depth);
    return { value: parser.document() };
  } catch (error) {
    if (error instanceof Refused) return { violation: { kind: error.kind, message: error.message } };
    throw error;
  }
}

class Refused extends Error {
  readonly kind: JsonViolation['kind'];
  constructor(kind: JsonViolation['kind'], message: string) {
    super(message);
    this.kind = kind;
  }
}

const utf8 = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });

function decoded(bytes: Uint8Array): string {
  try {
    return utf8.decode(bytes);
  } catch {
    throw new Refused('encoding', 'it is not UTF-8');
  }
}

const quote = 0x22;
const backslash = 0x5c;
/** The JSON literals, keyed by their first character. */
const literals: ReadonlyMap<string | undefined, readonly [text: string, value: Json]> = new Map([
  ['t', ['true', true]],
  ['f', ['false', false]],
  ['n', ['null', null]],
]);
const numberPattern = '-?(?:0|[1-9][0-9]*)(?:\\.[0-9]+)?(?:[eE][+-]?[0-9]+)?';

class Parser {
  readonly #text: string;
  readonly #maxDepth: number;
  readonly #number = new RegExp(numberPattern, 'y');
  #at = 0;
  #depth = 0;

  constructor(text: string, maxDepth: number) {
    this.#text = text;
    this.#maxDepth = maxDepth;
  }

  document(): Json {
    const value = this.#value();
    this.#skipSpace();
    if (this.#at < this.#text.length) throw this.#unexpected();
    return value;
  }

  #value(): Json {
    this.#skipSpace();
    switch (this.#text[this.#at]) {
      case '{':
        return this.#object();
      case '[':
        return this.#array();
      case '"':
        return this.#string();
      default:
        return this.#scalar();
    }
  }

  /** Consumes the bracket that opens an object or array. */
  #enter(): void {
    this.#depth += 1;
    if (this.#depth > this.#maxDepth) {
      throw new Refused('limit', `it is nested deeper than ${this.#maxDepth} levels (${this.#place()})`);
    }
    this.#at += 1;
  }

  #object(): JsonObject {
    this.#enter();
    const members: Record<string, Json> = {};
    if (!this.#takes('}')) {
      do this.#member(members);
      while (this.#takes(','));
      this.#expect('}');
    }
    this.#depth -= 1;
    return members;
  }

  #member(members: Record<string, Json>): void {
    this.#skipSpace();
    if (this.#text[this.#at] !== '"') throw this.#unexpected();
    const start = this.#at;
    const name = this.#string();
    if (Object.hasOwn(members, name)) {
      throw new Refused('duplicate', `the member ${shown(name)} occurs twice in one object (${this.#place(start)})`);
    }
    this.#expect(':');
    setMember(members, name, this.#value());
  }

  #array(): readonly Json[] {
    this.#enter();
    const items: Json[] = [];
    if (!this.#takes(']')) {
      do items.push(this.#value());
      while (this.#takes(','));
      this.#expect(']');
    }
    this.#depth -= 1;
    return items;
  }

  #string(): string {
    const start = this.#at;
    let at = start + 1;
    let isEscaped = false;
    for (let code = this.#text.charCodeAt(at); code !== quote; code = this.#text.charCodeAt(at)) {
      // The negated comparison also catches the end of the text, where the code is NaN.
      if (!(code >= 0x20)) throw this.#unexpected(Math.min(at, this.#text.length));
      if (code === backslash) isEscaped = true;
      at += code === backslash ? 2 : 1;
    }
    this.#at = at + 1;
    const value = isEscaped ? this.#unescaped(start) : this.#text.slice(start + 1, at);
    if (!value.isWellFormed()) throw new Refused('value', `a lone surrogate is not text (${this.#place(start)})`);
    return value;
  }

  #unescaped(start: number): string {
    try {
      return JSON.parse(this.#text.slice(start, this.#at)) as string;
    } catch {
      throw new Refused('syntax', `a string has an escape that JSON does not know (${this.#place(start)})`);
    }
  }

  #scalar(): Json {
    const literal = literals.get(this.#text[this.#at]);
    if (literal !== undefined && this.#text.startsWith(literal[0], this.#at)) {
      this.#at += literal[0].length;
      return literal[1];
    }
    this.#number.lastIndex = this.#at;
    if (!this.#number.test(this.#text)) throw this.#unexpected();
    const value = Number(this.#text.slice(this.#at, this.#number.lastIndex));
    if (!Number.isFinite(value)) throw new Refused('value', `a number is out of range (${this.#place()})`);
    this.#at = this.#number.lastIndex;
    return value;
  }

  #skipSpace(): void {
    for (let code = this.#text.charCodeAt(this.#at); isSpace(code); code = this.#text.charCodeAt(this.#at))
      this.#at += 1;
  }

  #takes(char: string): boolean {
    this.#skipSpace();
    if (this.#text[this.#at] !== char) return false;
    this.#at += 1;
    return true;
  }

  #expect(char: string): void {
    if (!this.#takes(char)) throw this.#unexpected();
  }

  #unexpected(at = this.#at): Refused {
    const char = this.#text.codePointAt(at);
    const what = char === undefined ? 'it ends too early' : `${shown(String.fromCodePoint(char))} is unexpected`;
    return new Refused('syntax', `${what} (${this.#place(at)})`);
  }

  #place(at = this.#at): string {
    const before = this.#text.slice(0, at);
    const line = before.split('\n').length;
    return `line ${line}, column ${at - before.lastIndexOf('\n')}`;
  }
}

function isSpace(code: number): boolean {
  return code === 0x20 || code === 0x0a || code === 0x0d || code === 0x09;
}

/** Sets an own property of any name. Plain assignment to `__proto__` would set the prototype instead. */
export function setMember(members: Record<string, Json>, name: string, value: Json): void {
  if (name !== '__proto__') members[name] = value;
  else Object.defineProperty(members, name, { value, writable: true, enumerable: true, configurable: true });
}

/** Quotes input for a message, escaped to ASCII and truncated to 64 characters. */
function shown(text: string): string {
  return JSON.stringify(truncated(text, 64)).replaceAll(/[^\x20-\x7e]/g, unicodeEscape);
}
