/** Makes file modes such as `defaultMode: 0440` octal, as they are for kubectl and Pulumi. In YAML 1.2 that is decimal 440. */

import { isScalar, parseDocument, visit } from 'yaml';
import { withLineFeeds } from '../runtime/encoding/saved-text.ts';

/** The same lines, with each such mode written as `0o440`. */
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
