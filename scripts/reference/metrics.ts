/**
 * Generates docs/reference/metrics.md. It finds the metrics by parsing the calls that register them, so that none can
 * be missed.
 */

import type { CallExpression, Node, SourceFile } from 'typescript/unstable/ast';
import {
  isArrayLiteralExpression,
  isCallExpression,
  isIdentifier,
  isObjectLiteralExpression,
  isPropertyAccessExpression,
  isPropertyAssignment,
  isStringLiteral,
} from 'typescript/unstable/ast/is';
import { code, codes, pageText, table } from './markdown.ts';
import { codeFiles, type Sources } from './program.ts';

export interface Metric {
  readonly name: string;
  readonly type: string;
  readonly labels: readonly string[];
  readonly help: string;
}

/** Throws, naming the file, if the name or the help text of a metric is not a string literal. */
export function metricsPage(sources: Sources): string {
  return pageText({
    title: 'Metrics',
    intro: [
      "Metrics are served at `/metrics` in the Prometheus text format. Agent pods serve `rossoctl_sidecar_*` on the port `rossoctl-health`. The others are on the operator's",
      '`--metrics-port`. There are also the standard `process_*` and `nodejs_*` metrics. Reasons that occur as labels are in',
      '[conditions](conditions.md) and [refusals](refusals.md). Every replica serves webhooks, but only the leader runs controllers, so sum over all replicas.',
    ].join('\n'),
    parts: [
      table(
        ['metric', 'type', 'labels', 'what it is'],
        metrics(sources).map(({ name, type, labels, help }) => [code(name), type, codes(labels), help]),
      ),
    ],
  });
}

/** Returns every metric that is registered in `runtime/`, sorted by name. */
export function metrics(sources: Sources): readonly Metric[] {
  return codeFiles('runtime')
    .flatMap((name) => metricsOf(sources, sources.file(name), name))
    .sort((a, b) => (a.name < b.name ? -1 : 1));
}

const types: readonly string[] = ['counter', 'gauge', 'histogram', 'relay'];
const registry = 'runtime/process/metrics.ts';

function metricsOf({ checker }: Sources, file: SourceFile, name: string): readonly Metric[] {
  return callsIn(file).flatMap(({ expression, arguments: [given] }) => {
    if (!isPropertyAccessExpression(expression) || !types.includes(expression.name.text)) return [];
    const { declarations = [] } = checker.getSymbolAtLocation(expression.name) ?? {};
    if (!declarations.some(({ path }) => path.endsWith(registry))) return [];
    const type = expression.name.text;
    const spec = literal(given) as Partial<Metric> | undefined;
    if (typeof spec?.name !== 'string' || typeof spec.help !== 'string')
      throw new Error(`${name}: a ${type} is made with a name or help that is not written out there`);
    return [{ name: spec.name, type: spec.type ?? type, labels: spec.labels ?? [], help: spec.help }];
  });
}

function callsIn(node: Node): readonly CallExpression[] {
  const found: CallExpression[] = isCallExpression(node) ? [node] : [];
  node.forEachChild((child) => void found.push(...callsIn(child)));
  return found;
}

/** The value of a literal expression; otherwise undefined. */
function literal(node: Node | undefined): unknown {
  if (node === undefined) return undefined;
  if (isStringLiteral(node)) return node.text;
  if (isArrayLiteralExpression(node)) return node.elements.map(literal);
  if (!isObjectLiteralExpression(node)) return undefined;
  const properties = node.properties.filter(isPropertyAssignment);
  return Object.fromEntries(
    properties.flatMap(({ name, initializer }) => (isIdentifier(name) ? [[name.text, literal(initializer)]] : [])),
  );
}
