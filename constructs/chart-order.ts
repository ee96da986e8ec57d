/** Lets one `kubectl apply -f` succeed where it would read a chart's file before the file that creates the chart's namespace. */

import { rmSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { ApiObject, App, Chart, Names, YamlOutputType } from 'cdk8s';
import type { IConstruct } from 'constructs';

/** kubectl reads the files of a folder in alphabetical order. Flux reads no JSON files, and would refuse an object that it finds twice. */
const firstFile = '0-namespaces.json';
/** Argo CD passes over a file that has this marker anywhere. Both tools create namespaces first by themselves. */
const argoMarker = '+argocd:skip-file-rendering';

/**
 * Makes `app.synth()` write a copy of such namespaces into a file that sorts first. A dependency between the charts would order them
 * too, but cdk8s then puts a number in front of every file name, and scripts that name the files would fail. The other outputs of an
 * app have their own order.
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

/** The namespaces that a chart uses before their own chart's file is read. */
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
