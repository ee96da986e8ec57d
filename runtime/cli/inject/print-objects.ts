/** Prints objects as YAML or JSON that kubectl reads back unchanged. */

import { yamlText } from '../../encoding/yaml-text.ts';

export type Format = 'yaml' | 'json';

/**
 * Formats the first object, or all of them as a `v1 List` if `asList` is set. Returns an empty string if there are
 * none.
 */
export function printed(objects: readonly unknown[], { format, asList }: { format: Format; asList: boolean }): string {
  if (objects.length === 0) return '';
  const value = asList ? { apiVersion: 'v1', kind: 'List', items: objects } : objects[0];
  return format === 'json' ? `${jsonText(value)}\n` : yamlText(value);
}

/** Writes bigints as plain JSON numbers, so that integers beyond 2^53 keep all their digits. */
function jsonText(value: unknown): string {
  return JSON.stringify(value, (_, each: unknown) => (typeof each === 'bigint' ? rawJson(String(each)) : each), 2);
}

function rawJson(text: string): unknown {
  return (JSON as unknown as { rawJSON(text: string): unknown }).rawJSON(text);
}
