/** Reads the YAML of manifests as Kubernetes' own tools do: YAML 1.1, with the numbers of kubectl and without dates. */

import {
  type Document,
  isMap,
  isPair,
  isScalar,
  isSeq,
  LineCounter,
  type Node,
  type Pair,
  parseAllDocuments,
  type Scalar,
  type ScalarTag,
  type Tags,
  visit,
} from 'yaml';
import { explainYamlError, hiddenBlank } from '../../config/yaml-errors.ts';
import { kubectlNumber } from '../../encoding/kubectl-number.ts';
import { sentenceOf } from '../../process/errors.ts';
import { type ParsedValue, type ParseViolation, shownValue } from './parsed-value.ts';

const intTag = 'tag:yaml.org,2002:int';
const floatTag = 'tag:yaml.org,2002:float';
const binaryTag = 'tag:yaml.org,2002:binary';

/** Tags that kubectl parses by its own rules, leaves as text, or reads as a plain map or list. */
const replacedTags = new Set(
  ['int', 'float', 'binary', 'timestamp', 'omap', 'pairs', 'set'].map((name) => `tag:yaml.org,2002:${name}`),
);

const ownTags: readonly ScalarTag[] = [
  { tag: 'tag:rossoctl.io,2026:number', default: true, test: /^[-+.0-9]/, resolve: (text) => kubectlNumber(text) },
  {
    tag: intTag,
    default: false,
    resolve: (text, onError) => tagged(text, typeof kubectlNumber(text) === 'bigint', onError),
  },
  { tag: floatTag, default: false, resolve: (text, onError) => tagged(text, kubectlNumber(text) !== text, onError) },
  { tag: binaryTag, default: false, resolve: (text) => Buffer.from(text, 'base64').toString() },
];

/**
 * Parses every document. `0644` is octal and `on` is true, timestamps and keys stay strings, and integers beyond 2^53
 * become bigints. If a key is repeated, the last value wins and a warning is added. Numbers that JSON cannot represent
 * are rejected.
 */
export function yamlValues(text: string): readonly ParsedValue[] | ParseViolation {
  const lines = new LineCounter();
  try {
    const documents = parseAllDocuments(text, {
      version: '1.1',
      intAsBigInt: true,
      stringKeys: true,
      uniqueKeys: false,
      lineCounter: lines,
      customTags: (tags: Tags) => [
        ...tags.filter((tag) => typeof tag === 'string' || !replacedTags.has(tag.tag)),
        ...ownTags,
      ],
    });
    if (!Array.isArray(documents)) return [];
    const values: ParsedValue[] = [];
    for (const document of documents) {
      const [error] = document.errors;
      const found = error
        ? { at: error.pos[0], message: firstLine(explainYamlError(error, text)) }
        : (hiddenBlank(document, text) ?? secondKind(document) ?? oddNumber(document));
      if (found) return { before: values.length, problem: found.message, line: lines.linePos(found.at).line };
      const begin = document.contents?.range?.[0] ?? 0;
      const value = plain(document.toJS({ maxAliasCount: 1000 }), new Map());
      values.push({ value, line: lines.linePos(begin).line, warnings: repeatedKeys(document, lines) });
    }
    return values;
  } catch (error) {
    return { before: 0, problem: firstLine(sentenceOf(error)), line: 1 };
  }
}

/** Parses a scalar with an explicit tag such as `!!int`, and reports an error if the text does not fit the tag. */
function tagged(text: string, isValid: boolean, onError: (message: string) => void): number | bigint | string {
  if (!isValid) onError(`${shownValue(text)} is not what its tag says it is`);
  return kubectlNumber(text);
}

/**
 * Detects two objects without `---` between them. They would be parsed as one, with the second overwriting the first.
 */
function secondKind({ contents }: Document): ReturnType<typeof oddNumber> {
  const keys = isMap(contents) ? contents.items.map(({ key }) => key).filter(isScalar) : [];
  const [, second] = keys.filter(({ value }) => value === 'kind');
  return (
    second && { at: second.range?.[0] ?? 0, message: 'kind is set twice; put a line with --- between two objects' }
  );
}

/** Repeated keys are only warnings, because charts often contain them and both Helm and kubectl use the last value. */
function repeatedKeys(document: Document, lines: LineCounter): ParsedValue['warnings'] {
  const found: { line: number; message: string }[] = [];
  visit(document, {
    Map: (_, map, above) => {
      const seen = new Set<unknown>();
      for (const pair of map.items) {
        const { key } = pair;
        if (!isScalar(key) || key.source === '<<') continue;
        if (seen.has(key.value)) {
          const what = [titleOf(document), pathOf(key, [...above, map, pair])].filter(Boolean).join(': ');
          const message = `${what} is set twice; the last counts, as for kubectl, but Kustomize and Flux refuse it: remove one`;
          found.push({ line: lines.linePos(key.range?.[0] ?? 0).line, message });
        }
        seen.add(key.value);
      }
    },
  });
  return found;
}

/** Finds the first infinity or NaN, which Kubernetes rejects because it converts YAML to JSON. */
function oddNumber(document: Document): { readonly at: number; readonly message: string } | undefined {
  let found: ReturnType<typeof oddNumber>;
  visit(document, {
    Scalar: (_, node, above) => {
      if (typeof node.value !== 'number' || Number.isFinite(node.value)) return undefined;
      const what = [titleOf(document), pathOf(node, above)].filter((each) => each !== '').join(': ');
      const message = `${what} is ${node.source ?? String(node.value)}, which is not a valid number in JSON; put it in quotes if it is text`;
      found = { at: node.range?.[0] ?? 0, message };
      return visit.BREAK;
    },
  });
  return found;
}

/** Names the document's object, such as `Pod team1/p`, leaving out any part that is missing. */
function titleOf(document: Document): string {
  const [kind, namespace, name] = [['kind'], ['metadata', 'namespace'], ['metadata', 'name']].map((path) => {
    const value: unknown = document.hasIn(path) ? document.getIn(path) : undefined;
    return typeof value === 'string' ? value : '';
  });
  return [kind, [namespace, name].filter(Boolean).join('/')].filter(Boolean).join(' ');
}

/** Returns the node's path, such as `spec.containers[0].args[1]`. */
function pathOf(node: Scalar, above: readonly (Document | Node | Pair)[]): string {
  let path = '';
  for (const [at, each] of above.entries()) {
    const below: unknown = above[at + 1] ?? node;
    if (isPair(each)) path += `${path === '' ? '' : '.'}${isScalar(each.key) ? String(each.key.value) : ''}`;
    else if (isSeq(each)) path += `[${each.items.indexOf(below)}]`;
  }
  return path === '' ? 'the document' : path;
}

/** Converts safe bigints back to numbers. Aliased values stay shared. */
function plain(value: unknown, seen: Map<object, unknown>): unknown {
  if (typeof value === 'bigint') return Number.isSafeInteger(Number(value)) ? Number(value) : value;
  if (typeof value !== 'object' || value === null) return value;
  const known = seen.get(value);
  if (known !== undefined) return known;
  const copy = Array.isArray(value)
    ? value.map((element) => plain(element, seen))
    : Object.fromEntries(Object.entries(value).map(([key, element]) => [key, plain(element, seen)]));
  seen.set(value, copy);
  return copy;
}

function firstLine(message: string): string {
  if (message.includes('call stack')) return 'it is nested too deeply';
  return message.replace(/ at line \d+, column \d+:?[\s\S]*$/, '').split('\n', 1)[0] ?? message;
}
