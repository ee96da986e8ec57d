/** Builds the parts of messages for people: whole sentences, shortened lists and counted nouns. */

import { plainText } from './plain-text.ts';

/** Turns untrusted text into one line of at most 1,000 characters, with a capital letter and a full stop. */
export function sentence(text: string): string {
  const plain = plainText(text, 999);
  const [first = ''] = plain;
  // Only an ordinary word gets a capital letter. A URL or the name of a header stays as it is written.
  const capitalised = /^[a-z]+[ ,]/.test(plain) ? `${first.toUpperCase()}${plain.slice(1)}` : plain;
  return /[.!?…]$/.test(capitalised) ? capitalised : `${capitalised}.`;
}

const maxSentences = 10;

/** Joins the first ten texts as sentences, and says so if there are more. */
export function sentences(texts: readonly string[]): string {
  const ended = texts.slice(0, maxSentences).map((text) => (/[.!?]$/.test(text) ? text : `${text}.`));
  return `${ended.join(' ')}${texts.length > maxSentences ? ' There are more.' : ''}`;
}

/** Returns " and 3 more" for the items that a message leaves out, or an empty string if it leaves out none. */
export function andMore(omitted: number): string {
  return omitted > 0 ? ` and ${omitted} more` : '';
}

/** Lists at most `max` names and counts the rest, as in "a, b and 3 more". */
export function shortList(names: readonly string[], max: number): string {
  return `${names.slice(0, max).join(', ')}${andMore(names.length - max)}`;
}

/** Lists at most `max` clauses that may contain commas themselves, as in "a; b; and 3 more". */
export function shortClauses(clauses: readonly string[], max: number): string {
  const omitted = clauses.length - max;
  return [...clauses.slice(0, max), ...(omitted > 0 ? [`and ${omitted} more`] : [])].join('; ');
}

/** Returns "1 pod" or "3 pods". */
export function counted(count: number, noun: string, plural = `${noun}s`): string {
  return `${count} ${count === 1 ? noun : plural}`;
}
