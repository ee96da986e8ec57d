/** Writes YAML that reads back the same under YAML 1.1, YAML 1.2 and kubectl's own rules. */

import { Document, visit } from 'yaml';
import { kubectlNumber } from './kubectl-number.ts';
import { unicodeEscape } from './plain-text.ts';

/**
 * Each value as a document of one stream; no anchors, no folding. Text that a reader would take for a number, a boolean or a date is quoted, and
 * characters that some YAML parsers refuse or fold (C1 controls, the line separators of Unicode, non-characters) are escaped, which only double
 * quotes allow.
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
