/** Parses YAML and JSON streams into Kubernetes objects with their source positions, and expands lists. */

import { isObject } from '../../encoding/json.ts';
import { CliError } from '../cli-error.ts';
import { jsonValues } from './json-stream.ts';
import { type ParsedValue, type ParseViolation, shownValue } from './parsed-value.ts';
import { yamlValues } from './yaml-stream.ts';

export interface SourceText {
  /** The file's name for use in messages. */
  readonly file: string;
  readonly text: string;
}

/** One Kubernetes object of the input. */
export interface InputDocument {
  /** The object's position for use in messages, such as `pods.yaml, document 2 (line 14)`. */
  readonly origin: string;
  readonly isJson: boolean;
  readonly apiVersion: string;
  readonly kind: string;
  readonly object: Readonly<Record<string, unknown>>;
}

type Warn = (line: string) => void;

/**
 * Parses all objects in order. Throws a `CliError` with the file, document and line for anything that is not a
 * Kubernetes object.
 */
export function documentsOf(sources: readonly SourceText[], warn?: Warn): readonly InputDocument[] {
  return sources.flatMap((source) => documentsIn(source, warn));
}

function documentsIn({ file, text }: SourceText, warn: Warn | undefined): readonly InputDocument[] {
  const found: InputDocument[] = [];
  let number = 0;
  for (const piece of piecesOf(text.replace(/^\uFEFF/, ''))) {
    const { firstLine } = piece;
    const parsed = valuesOf(piece, file);
    if ('problem' in parsed) {
      const where = parsed.line === undefined ? '' : `, line ${firstLine + parsed.line - 1}`;
      throw new CliError(`${file}, document ${number + parsed.before + 1}${where}: ${parsed.problem}`);
    }
    for (const { value, line, warnings = [] } of parsed.values) {
      number += 1;
      for (const each of warnings) warn?.(`${file}, line ${firstLine + each.line - 1}: warning: ${each.message}`);
      if (value === undefined || value === null) continue;
      const origin = `${file}, document ${number} (line ${firstLine + line - 1})`;
      found.push(...expandList(value, { origin, isJson: parsed.isJson }));
    }
  }
  return found;
}

/** Splits at `---` lines. Text before the first one counts only if it has content. */
function piecesOf(text: string): readonly Piece[] {
  const pieces: Piece[] = [];
  let lines: string[] = [];
  let firstLine = 1;
  const end = () => {
    const piece = lines.join('\n');
    if (pieces.length > 0 || firstLine > 1 || hasContent(piece)) pieces.push({ text: piece, firstLine });
  };
  for (const [at, line] of text.split(/\r?\n/).entries()) {
    if (/^---(?=\s|$)/.test(line)) {
      if (at > 0) end();
      firstLine = at + 1;
      lines = [line.replace('---', '   ')];
    } else lines.push(line);
  }
  end();
  return pieces;
}

/** Whether the text has anything besides blank lines, comments and YAML directives. */
function hasContent(piece: string): boolean {
  return piece.split('\n').some((line) => /^\s*[^\s#%]/.test(line));
}

type DocumentOrigin = Pick<InputDocument, 'origin' | 'isJson'>;

/**
 * Returns the object itself, or the items of a list. Items of a typed list such as `PodList` inherit their apiVersion
 * and kind from it.
 */
function expandList(value: unknown, source: DocumentOrigin): readonly InputDocument[] {
  if (!isObject(value)) throw new CliError(`${source.origin} is not a Kubernetes object: it is ${typeName(value)}`);
  const { apiVersion, kind, items } = value;
  if (!isName(kind)) throw notAnObject(source, 'kind', kind);
  if (!isName(apiVersion)) throw notAnObject(source, 'apiVersion', apiVersion);
  const isList = kind.endsWith('List') && 'items' in value;
  if (!isList) return [{ ...source, apiVersion, kind, object: value }];
  if (items !== null && items !== undefined && !Array.isArray(items)) {
    throw new CliError(`${source.origin}: ${kind}: items must be a list, not ${shownValue(items)}`);
  }
  const implied = kind === 'List' ? {} : { apiVersion, kind: kind.slice(0, -'List'.length) };
  return (items ?? []).flatMap((item: unknown, at) =>
    expandList(isObject(item) ? { ...implied, ...item } : item, {
      ...source,
      origin: `${source.origin}, item ${at + 1}`,
    }),
  );
}

function isName(value: unknown): value is string {
  return typeof value === 'string' && value !== '';
}

function notAnObject({ origin }: DocumentOrigin, field: string, value: unknown): CliError {
  const what =
    value === undefined || value === null || value === '' ? 'is missing' : `must be text, not ${shownValue(value)}`;
  return new CliError(`${origin} is not a Kubernetes object: ${field} ${what}`);
}

function typeName(value: unknown): string {
  return Array.isArray(value) ? 'a list' : `the ${typeof value} ${shownValue(value)}`;
}

export interface Piece {
  readonly text: string;
  /** The piece's first line in the file, counted from 1. */
  readonly firstLine: number;
}

/** Parses a piece as JSON or YAML. */
function valuesOf(
  { text, firstLine }: Piece,
  file: string,
): { readonly values: readonly ParsedValue[]; readonly isJson: boolean } | ParseViolation {
  const isNamedJson = /\.json$/i.test(file);
  if (!isNamedJson && !/^\s*[{[]/.test(text)) return yaml(text);
  const json = jsonValues(text, firstLine);
  if (!('problem' in json)) return { values: json, isJson: true };
  if (isNamedJson || json.kind !== 'syntax') return json;
  // Flow YAML looks like JSON. If both fail, report the error of the format that the text starts like.
  const flow = yaml(text);
  return 'problem' in flow && startsLikeJson.test(text) ? json : flow;
}

const startsLikeJson = /^\s*(\{\s*["}]|\[\s*["{[\]])/;

function yaml(text: string): ReturnType<typeof valuesOf> {
  const values = yamlValues(text);
  return 'problem' in values ? values : { values, isJson: false };
}
