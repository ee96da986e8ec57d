/**
 * Makes our YAML parser read file modes such as `defaultMode: 0440` as octal, as kubectl and Pulumi do. The parser
 * follows YAML 1.2, in which that value is decimal 440.
 */

import { isScalar, parseDocument, visit } from 'yaml';
import { withLineFeeds } from '../runtime/encoding/saved-text.ts';

/** Rewrites each such mode in the form `0o440`. Line numbers do not change. */
export function withOctalModes(text: string): string {
  if (!/ode["']?:\s+0\d/.test(text)) return text;
  const starts: number[] = [];
  visit(parseDocument(withLineFeeds(text)), {
    Pair: (_, { key, value }) => {
      const isMode = isScalar(key) && (key.value === 'defaultMode' || key.value === 'mode');
      if (!isMode || !isScalar(value) || typeof value.value !== 'number' || !value.range) return;
      if (/^0[0-7]+$/.test(value.source ?? '')) starts.push(value.range[0]);
    },
  });
  return starts.reduceRight((all, at) => `${all.slice(0, at)}0o${all.slice(at + 1)}`, text);
}
