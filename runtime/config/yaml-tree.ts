/**
 * Parses YAML into plain JSON values and records the line of each path for error messages. It limits the size of the
 * input, and rejects YAML features that could hide a typing mistake.
 */

import { isAlias, isMap, isScalar, isSeq, LineCounter, type Node, parseDocument, type Scalar } from 'yaml';
import { withLineFeeds } from '../encoding/saved-text.ts';
import { shortened } from './problem.ts';
import type { Violation } from './violation.ts';
import { explainYamlError, hiddenBlank } from './yaml-errors.ts';

export interface YamlTree {
  /** Undefined if the document is empty, has only comments, or is just `null`. */
  readonly value: unknown;
  /**
   * Returns the line on which a dotted path (`a.b[2].c`) begins. If the path does not exist, returns the line of its
   * nearest parent.
   */
  lineOf(path: string): number | undefined;
}

/** A ConfigMap can hold 1 MiB, but a real configuration takes only a few KiB. */
const maxBytes = 256 * 1024;
const maxDepth = 32;
const tooDeep = `nested more than ${maxDepth} levels deep`;
/** Aliases are counted expanded. Ordinary reuse stays far below this limit, and an alias bomb exceeds it. */
const maxNodes = 5_000;
const tooMany = `the document has more than ${maxNodes} values, aliases included`;
/** Parsing time grows with the number of YAML indicator characters, so they are limited up front. */
const maxIndicators = 4 * maxNodes;
/** The tags of the core schema, which are harmless. */
const coreTags = /^tag:yaml\.org,2002:(str|int|float|bool|null|map|seq)$/;

/**
 * Parses one YAML 1.2 document with the core schema, in which `yes` and `off` are strings. Never throws.
 *
 * The following are returned as violations, with path and line where known:
 * - more than 256 KiB, more than 32 levels or too many values after aliases are expanded
 * - several documents, merge keys and custom tags
 * - duplicate keys, `__proto__`, keys that are not strings, and keys without a value
 * - numbers that JSON cannot represent
 */
export function readYaml(saved: string): YamlTree | readonly Violation[] {
  const text = withLineFeeds(saved);
  const outside = tooLarge(text);
  if (outside !== undefined) return [{ path: '', message: outside }];
  const lines = new LineCounter();
  const document = parsed(text, lines);
  if (document === undefined) return [{ path: '', message: tooDeep }];
  const violations = [...document.errors, ...document.warnings].map((error) => ({
    path: '',
    line: lines.linePos(error.pos[0]).line,
    message: errorMessage(error.code, explainYamlError(error, text)),
  }));
  // The parser reports the same error several times for a line that is not YAML.
  if (violations.length > 0)
    return [...new Map(violations.map((violation) => [`${violation.line} ${violation.message}`, violation])).values()];
  const hidden = hiddenBlank(document, text);
  if (hidden !== undefined) return [{ path: '', line: lines.linePos(hidden.at).line, message: hidden.message }];
  const walk: Walk = { lines, lineByPath: new Map(), anchors: new Map(), violations: [], budget: maxNodes };
  const root = document.contents;
  const isEmpty = root === null || (isScalar(root) && root.value === null);
  const value = isEmpty ? undefined : toJsonValue(root, '', walk, 0);
  if (walk.violations.length > 0) return walk.violations;
  return { value, lineOf: (path) => nearestLine(walk.lineByPath, path) };
}

/**
 * Rewords a parser error. The parser reports its own stack overflow as a syntax error, which here means that the
 * nesting is too deep.
 */
function errorMessage(code: string, message: string): string {
  if (code === 'MULTIPLE_DOCS') return 'there is more than one YAML document; keep one';
  return message.startsWith('Maximum call stack') ? tooDeep : shortened(message.split('\n')[0] ?? message);
}

interface Walk {
  readonly lines: LineCounter;
  readonly lineByPath: Map<string, number>;
  readonly anchors: Map<string, Node>;
  readonly violations: Violation[];
  /**
   * How many more nodes may be visited. An alias visits its target again, so this also limits the expansion of aliases.
   */
  budget: number;
}

/**
 * Rejects input that would be expensive to parse. It checks the size, the number of open brackets, compact nesting such
 * as `- - - -`, and the number of indicator characters.
 */
function tooLarge(text: string): string | undefined {
  if (Buffer.byteLength(text) > maxBytes) return `the document is larger than ${maxBytes / 1024} KiB`;
  if (/^[ \t]*(?:[-?:][ \t]+){33}/m.test(text)) return tooDeep;
  let open = 0;
  for (const [bracket] of text.matchAll(/[[\]{}]/g)) {
    open += bracket === '[' || bracket === '{' ? 1 : -1;
    if (open > 4 * maxDepth) return tooDeep;
  }
  const indicators = text.match(/[-?:,&*!][ \t\n]|[[\]{}\n]/g)?.length ?? 0;
  return indicators > maxIndicators ? tooMany : undefined;
}

function parsed(text: string, lineCounter: LineCounter) {
  try {
    return parseDocument(text, { lineCounter, prettyErrors: false, schema: 'core', merge: false, uniqueKeys: false });
  } catch (error) {
    // Deep nesting that `tooLarge` missed overflows the parser's stack. Any other failure is a bug.
    if (error instanceof RangeError) return undefined;
    throw error;
  }
}

function toJsonValue(node: Node, path: string, walk: Walk, depth: number): unknown {
  if (!walk.lineByPath.has(path)) walk.lineByPath.set(path, lineAt(node, walk));
  const target = isAlias(node) ? walk.anchors.get(node.source) : node;
  const message = target === undefined ? 'an alias without its anchor' : refusal(target, walk, depth);
  if (target === undefined || message !== undefined) return refuse(walk, path, message ?? '');
  if (target === node && node.anchor !== undefined) walk.anchors.set(node.anchor, node);
  if (isSeq<Node>(target)) return target.items.map((item, i) => toJsonValue(item, `${path}[${i}]`, walk, depth + 1));
  if (isMap<Node, Node | null>(target)) return toJsonObject(target.items, path, walk, depth);
  return (target as Scalar).value;
}

/** Counts the node against the budget, and returns the reason if the node must be rejected. */
function refusal(node: Node, walk: Walk, depth: number): string | undefined {
  walk.budget -= 1;
  if (depth > maxDepth) return tooDeep;
  if (walk.budget < 0) return tooMany;
  if (node.tag !== undefined && !coreTags.test(node.tag)) return `the tag ${shortened(node.tag)} is not accepted`;
  return isScalar(node) ? scalarRefusal(node.value) : undefined;
}

function scalarRefusal(value: unknown): string | undefined {
  if (value === null || value === undefined) return 'has no value; write one or remove the key';
  if (typeof value === 'number' && !Number.isFinite(value)) return `${value} is not a number JSON can hold`;
  return typeof value === 'string' && !value.isWellFormed() ? 'is not Unicode text (a lone surrogate)' : undefined;
}

function refuse(walk: Walk, path: string, message: string): undefined {
  // Once the budget is used up, every further node is rejected. Report only the first.
  if (walk.budget < -1) return;
  walk.violations.push({ path, line: walk.lineByPath.get(path), message });
}

function lineAt(node: Node, walk: Walk): number {
  return walk.lines.linePos(node.range?.[0] ?? 0).line;
}

type Pairs = readonly { readonly key: Node; readonly value: Node | null }[];

function toJsonObject(pairs: Pairs, path: string, walk: Walk, depth: number): unknown {
  const result: Record<string, unknown> = {};
  for (const { key, value } of pairs) {
    if (walk.budget < 0) break;
    const name: unknown = isScalar(key) ? key.value : undefined;
    const line = lineAt(key, walk);
    if (typeof name !== 'string' || name === '__proto__' || !name.isWellFormed()) {
      const text = shortened(String(isScalar(key) ? (key.source ?? name) : 'a list or section'));
      walk.violations.push({ path, line, message: `${text} cannot be a key; keys are plain text` });
      continue;
    }
    const below = path === '' ? name : `${path}.${name}`;
    if (isMergeKey(key)) {
      walk.violations.push({ path: below, line, message: 'merge keys are not supported: write the keys out' });
      continue;
    }
    if (Object.hasOwn(result, name)) {
      const message = `is set twice, first in line ${walk.lineByPath.get(below) ?? line}`;
      walk.violations.push({ path: below, line, message });
      continue;
    }
    walk.lineByPath.set(below, line);
    result[name] =
      value === null ? refuse(walk, below, scalarRefusal(null) ?? '') : toJsonValue(value, below, walk, depth + 1);
  }
  return result;
}

/** Merge keys exist only in YAML 1.1 and hide values from reviewers. A quoted `<<` is an ordinary key. */
function isMergeKey(key: Node): boolean {
  return isScalar(key) && key.type === 'PLAIN' && key.value === '<<';
}

function nearestLine(lineByPath: ReadonlyMap<string, number>, path: string): number | undefined {
  for (let at = path; at !== ''; at = at.slice(0, Math.max(at.lastIndexOf('.'), at.lastIndexOf('['), 0))) {
    const line = lineByPath.get(at);
    if (line !== undefined) return line;
  }
  return lineByPath.get('');
}
