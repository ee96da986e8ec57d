/**
 * Formats the violations of a configuration layer as one message that names the object, line, path and remedy. It also
 * has the helpers that shorten and mask the user's values for such messages.
 */

import { truncated } from '../encoding/plain-text.ts';
import type { LayerProblem, LayerSource } from './layers.ts';
import type { Violation } from './violation.ts';

/** A message lists this many violations and only counts the rest. */
const maxListed = 3;
const maxShownLength = 80;

/**
 * Combines the violations of a layer into one problem, whose path and line are those of the first violation in the
 * text. `violations` must not be empty.
 */
export function problemOf(source: LayerSource, violations: readonly Violation[]): LayerProblem {
  const inOrder = [...violations].sort((a, b) => (a.line ?? 0) - (b.line ?? 0));
  const [first] = inOrder;
  const sentences = inOrder.slice(0, maxListed).map(sentence);
  const more = inOrder.length - sentences.length;
  return Object.freeze({
    source,
    kind: 'invalid',
    ...(first === undefined || first.path === '' ? {} : { path: shortened(first.path) }),
    ...(first?.line === undefined ? {} : { line: first.line }),
    message: `${source.where}: ${sentences.join('; ')}${more > 0 ? `; and ${more} more` : ''}`,
  });
}

function sentence({ path, line, message }: Violation): string {
  const where = line === undefined ? '' : `line ${line}: `;
  return path === '' ? `${where}${message}` : `${where}${shortened(path)}: ${message}`;
}

/**
 * Formats a value for a message as truncated JSON, with credentials in URLs masked. The value need not be valid JSON.
 */
export function shown(value: unknown): string {
  return shortened(masked(stringify(value)));
}

/** Like `JSON.stringify`, but also handles NaN, bigints, functions and cycles. */
function stringify(value: unknown): string {
  if (typeof value === 'bigint') return `${value}n`;
  if (typeof value === 'number') return String(value);
  if (typeof value === 'function') return 'a function';
  try {
    return JSON.stringify(value) ?? String(value);
  } catch {
    return Array.isArray(value) ? 'a list' : 'a section';
  }
}

/** Masks credentials in URLs, so that `https://user:secret@host` becomes `https://***@host`. */
export function masked(text: string): string {
  return text.replace(/:\/\/[^/\s@"]*@/g, '://***@');
}

/** Makes text from a user safe for a message by truncating it and replacing control characters. */
export function shortened(text: string): string {
  return truncated(text, maxShownLength)
    .toWellFormed()
    .replace(/\p{Cc}/gu, '\u{FFFD}');
}
