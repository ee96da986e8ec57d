/** Parses and validates an environment variable that holds JSON. */

import type { TSchema } from 'typebox';
import { violationsOf } from '../config/check.ts';
import type { Violation } from '../config/violation.ts';
import { shortClauses } from '../encoding/sentence.ts';
import { parseStrictJson } from '../encoding/strict-json.ts';

/** A parsed value, or a sentence that begins with the variable's name and says what is wrong. */
export type Setting<T> = { readonly value: T } | { readonly problem: string };

/** Linux allows at most 128 KiB in one environment variable. */
const limits = { bytes: 131_072, depth: 8 };
const maxListed = 3;

/** Validates the value against `schema` and then against `rules`. An unset or blank variable yields `empty`. */
export function readJsonSetting<T>(
  name: string,
  text: string | undefined,
  { schema, empty, rules = () => [] }: { schema: TSchema; empty: T; rules?: (value: T) => readonly Violation[] },
): Setting<T> {
  if (text === undefined || text.trim() === '') return { value: empty };
  const parsed = parseStrictJson(Buffer.from(text), limits);
  if ('violation' in parsed) return { problem: `${name}: invalid JSON: ${parsed.violation.message}` };
  const root = { type: 'object', properties: { [name]: schema } } as TSchema;
  const schemaViolations = violationsOf(root, { [name]: parsed.value });
  if (schemaViolations.length > 0) return { problem: sentence(schemaViolations) };
  const value = parsed.value as T;
  const violations = rules(value).map(({ path, message }) => ({ path: `${name}${path}`, message }));
  return violations.length === 0 ? { value } : { problem: sentence(violations) };
}

function sentence(violations: readonly Violation[]): string {
  return shortClauses(
    violations.map(({ path, message }) => `${path}: ${message}`),
    maxListed,
  );
}
