/** Parses concatenated JSON documents strictly, and rejects anything that two parsers could read differently. */

import { type JsonViolation, parseStrictJson } from '../../encoding/strict-json.ts';
import type { ParsedValue, ParseViolation } from './parsed-value.ts';

/** A parse error whose message includes the line and column within the file. */
export interface JsonStreamViolation extends ParseViolation {
  readonly kind: JsonViolation['kind'];
}

/** This is deeper than any Kubernetes object, and far from exhausting the stack. */
const maxDepth = 256;

/**
 * Rejects invalid JSON, duplicate members, numbers beyond a double, deep nesting and trailing garbage. Integers beyond
 * 2^53 become bigints.
 */
export function jsonValues(text: string, firstLine: number): readonly ParsedValue[] | JsonStreamViolation {
  const values: ParsedValue[] = [];
  let line = 1;
  for (let last = 0, at = nextText(text, 0); at < text.length; at = nextText(text, last)) {
    line += newlines(text.slice(last, at));
    const end = endOfValue(text, at) ?? text.length;
    const document = text.slice(at, end);
    const read = parsed(document);
    if ('violation' in read) {
      // Parse it again behind padding, so that the error has its position in the file.
      const padding = '\n'.repeat(firstLine + line - 2) + ' '.repeat(at - text.lastIndexOf('\n', at) - 1);
      const again = parsed(padding + document);
      const { kind, message } = ('violation' in again ? again : read).violation;
      return { before: values.length, kind, problem: message };
    }
    // Only integers of 16 digits or more can have been rounded.
    values.push({ value: /\d{16}/.test(document) ? JSON.parse(document, exactIntegers) : read.value, line });
    line += newlines(document);
    last = end;
  }
  return values;
}

function parsed(text: string): ReturnType<typeof parseStrictJson> {
  const bytes = Buffer.from(text);
  return parseStrictJson(bytes, { bytes: bytes.length, depth: maxDepth });
}

function nextText(text: string, from: number): number {
  let at = from;
  while (at < text.length && /\s/.test(text.charAt(at))) at += 1;
  return at;
}

/**
 * Returns the index after the bracket that closes the one at `start`, or undefined if there is no bracket at `start` or
 * it is never closed.
 */
function endOfValue(text: string, start: number): number | undefined {
  if (text[start] !== '{' && text[start] !== '[') return undefined;
  let depth = 0;
  let inString = false;
  for (let at = start; at < text.length; at += 1) {
    const char = text[at];
    if (inString) {
      if (char === '\\') at += 1;
      else if (char === '"') inString = false;
    } else if (char === '"') inString = true;
    else if (char === '{' || char === '[') depth += 1;
    else if (char === '}' || char === ']') {
      depth -= 1;
      if (depth === 0) return at + 1;
    }
  }
  return undefined;
}

/** `JSON.parse` gives the source text of primitives to its reviver. */
type Reviver = (key: string, value: unknown, context?: { readonly source?: string }) => unknown;

const exactIntegers: Reviver = (_, value, context) =>
  typeof value === 'number' && !Number.isSafeInteger(value) && /^-?\d+$/.test(context?.source ?? '')
    ? BigInt(context?.source ?? 0)
    : value;

function newlines(text: string): number {
  return text.split('\n').length - 1;
}
