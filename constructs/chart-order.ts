/**
 * Makes a single `kubectl apply -f` of the output folder work when one chart uses a namespace that another chart
 * creates. kubectl reads files in alphabetical order, so it could otherwise apply objects before their namespace
 * exists.
 */

import { rmSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { ApiObject, App, Chart, Names, YamlOutputType } from 'cdk8s';
import type { IConstruct } from 'constructs';

/**
 * The name sorts first, so kubectl reads this file first. The file is JSON because Flux ignores JSON files, and would
 * reject a Namespace that it finds twice.
 */
const firstFile = '0-namespaces.json';
/** Argo CD skips any file that contains this marker. Argo CD and Flux both create namespaces first without help. */
const argoMarker = '+argocd:skip-file-rendering';

/**
 * Makes `app.synth()` also write the affected Namespaces to a file that sorts first. A dependency between the charts
 * would fix the order too, but cdk8s would then number every file name, which breaks scripts that refer to the files.
 * Only the output type with one file per chart needs this.
 */
export function writeNamespacesFirst(scope: IConstruct): void {
  const app = scope.node.root;
  if (!(app instanceof App) || app.yamlOutputType !== YamlOutputType.FILE_PER_CHART) return;
  const synth = app.synth.bind(app);
  app.synth = () => {
    synth();
    const file = path.join(app.outdir, firstFile);
    const items = lateNamespaces(app).map((namespace) => namespace.toJson() as unknown);
    const list = { apiVersion: 'v1', kind: 'List', metadata: { annotations: { note: argoMarker } }, items };
    if (items.length === 0) rmSync(file, { force: true });
    else writeFileSync(file, `${JSON.stringify(list, null, 2)}\n`);
  };
}

/** Returns the Namespaces that are used by a chart whose file sorts before the file that defines them. */
function lateNamespaces(app: App): readonly ApiObject[] {
  const constructs = app.node.findAll().filter((each) => each !== app);
  if (constructs.some(ordersCharts)) return [];
  const objects = constructs.filter((each) => ApiObject.isApiObject(each));
  const files = new Map(app.charts.map((chart) => [chart, `${Names.toDnsLabel(chart)}${app.outputFileExtension}`]));
  const isEarlier = (a: Chart, b: Chart): boolean => (files.get(a) ?? '') < (files.get(b) ?? '');
  return objects
    .filter(({ kind }) => kind === 'Namespace')
    .filter(({ name, chart }) =>
      objects.some((user) => user.metadata.namespace === name && isEarlier(user.chart, chart)),
    );
}

/** Whether the construct makes one chart depend on another. The user has then chosen an order, and the files are numbered by it. */
function ordersCharts(construct: IConstruct): boolean {
  const chartOf = ({ node }: IConstruct) => node.scopes.findLast((scope) => Chart.isChart(scope));
  const isNested = Chart.isChart(construct) && construct.node.scopes.filter((scope) => Chart.isChart(scope)).length > 1;
  return isNested || construct.node.dependencies.some((other) => chartOf(other) !== chartOf(construct));
}
