/**
 * Gives clear messages for common YAML mistakes that the parser reports badly or not at all, such as invisible spaces,
 * a pasted code fence or a title line.
 */

import { type Document, type Scalar, visit, type YAMLError } from 'yaml';
import { shortened } from './problem.ts';

/** Characters that look like whitespace but are ordinary text to YAML. */
const blanks: Readonly<Record<string, string>> = {
  '\u00a0': 'a no-break space',
  '\u2007': 'a figure space',
  '\u2009': 'a thin space',
  '\u200b': 'a zero-width space',
  '\u202f': 'a narrow no-break space',
  '\u2060': 'a word joiner',
  '\u3000': 'an ideographic space',
  '\ufeff': 'a byte order mark',
};
const blank = `[${Object.keys(blanks).join('')}]`;
export const anyBlank = new RegExp(blank);
/** Matches an invisible space directly after a key's colon, where it changes how the line is parsed. */
const afterKey = new RegExp(`^([\\w./-]+:)(${blank})`);
const besideKey = new RegExp(`^(${blank})|(${blank})$`);

/** Describes a parser error by the content of its line, if that is more helpful than the parser's message. */
export function explainYamlError({ code, message, pos: [at] }: YAMLError, text: string): string {
  const begin = text.lastIndexOf('\n', at - 1) + 1;
  const [line = ''] = text.slice(begin, begin + 1000).split('\n', 1);
  const words = line.trimEnd().replace(/^[ \t-]+/, '');
  const hidden = blankAfterKey(words) ?? blankBeside(words);
  if (hidden !== undefined) return hidden;
  if (/^(```|~~~)/.test(words))
    return `remove the line with ${words.slice(0, 3)}: it only marks where the text begins or ends`;
  const isNoEntry = (code === 'MULTILINE_IMPLICIT_KEY' || code === 'MISSING_CHAR') && !/:(\s|$)/.test(words);
  return isNoEntry ? `\`${shortened(words)}\` is not \`key: value\`; begin a comment with #` : message;
}

/**
 * Finds the first key with an invisible space next to it. Such a document can be valid YAML, but it does not mean what
 * its author intended.
 */
export function hiddenBlank(
  document: Document,
  text: string,
): { readonly at: number; readonly message: string } | undefined {
  if (!anyBlank.test(text)) return undefined;
  let found: ReturnType<typeof hiddenBlank>;
  visit(document, {
    Scalar: (place, node) => {
      const message = place === 'key' ? hiddenInKey(node) : hiddenInValue(node, text);
      if (message === undefined) return undefined;
      found = { at: node.range?.[0] ?? 0, message };
      return visit.BREAK;
    },
  });
  return found;
}

function hiddenInKey(node: Scalar): string | undefined {
  return node.type === 'PLAIN' && typeof node.value === 'string'
    ? (blankAfterKey(node.value) ?? blankBeside(node.value))
    : undefined;
}

/**
 * Detects a line that was meant as `key: value` but parsed as one string. A real value on the same line as its key may
 * contain invisible spaces.
 */
function hiddenInValue(node: Scalar, text: string): string | undefined {
  const before = text.slice(text.lastIndexOf('\n', (node.range?.[0] ?? 0) - 1) + 1, node.range?.[0]);
  return node.type === 'PLAIN' && /^[ \t-]*$/.test(before) ? blankAfterKey(node.source ?? '') : undefined;
}

function blankAfterKey(words: string): string | undefined {
  const [, key, char] = afterKey.exec(words) ?? [];
  return key === undefined ? undefined : `${named(char)} after \`${key}\`; replace it with an ordinary space`;
}

function blankBeside(words: string): string | undefined {
  const [, before, after] = besideKey.exec(words.split(':', 1)[0] ?? '') ?? [];
  const key = shortened(words.split(':', 1)[0]?.replace(new RegExp(blank, 'g'), '') ?? '');
  if (before !== undefined) return `${named(before)} before \`${key}\`; replace it with an ordinary space`;
  return after === undefined ? undefined : `${named(after)} after \`${key}\`; remove it`;
}

function named(char = ''): string {
  return `${blanks[char]} (U+${char.charCodeAt(0).toString(16).toUpperCase().padStart(4, '0')})`;
}
