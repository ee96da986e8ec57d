/** Writes YAML that reads back the same under YAML 1.1, YAML 1.2 and kubectl's own rules. */

import { Document, visit } from 'yaml';
import { kubectlNumber } from './kubectl-number.ts';
import { unicodeEscape } from './plain-text.ts';

/**
 * Writes each value as one document of a YAML stream, without anchors or line folding. Strings that a parser would read
 * as a number, boolean or date are quoted. Characters that some parsers reject or fold (C1 controls, Unicode line
 * separators and non-characters) are escaped in double quotes.
 */
export function yamlText(...values: readonly unknown[]): string {
  return values.map(documentText).join('---\n');
}

function documentText(value: unknown): string {
  const document = new Document(value, { aliasDuplicateObjects: false, compat: 'yaml-1.1' });
  visit(document, {
    Scalar: (_, node) => {
      if (typeof node.value === 'string' && mustQuote(node.value)) node.type = 'QUOTE_DOUBLE';
    },
  });
  const text = document.toString({ lineWidth: 0, doubleQuotedMinMultiLineLength: Infinity });
  return text.replaceAll(new RegExp(unprintable, 'g'), unicodeEscape);
}

/**
 * The library quotes YAML 1.1 and 1.2 numbers, but kubectl also reads `0X1F` as one, and rejects a block that starts
 * with a tab.
 */
function mustQuote(text: string): boolean {
  if (/^\s/.test(text) && text.includes('\n')) return true;
  return unprintable.test(text) || kubectlNumber(text) !== text;
}

const unprintable = /[\u007f-\u009f\u2028\u2029\ufeff\ufffe\uffff]/;
