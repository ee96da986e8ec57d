/** Warns when `kubectl apply -f` would read a chart's file before the file that creates the chart's namespace. */

import { ApiObject, App, Chart, Names, YamlOutputType } from 'cdk8s';
import type { IConstruct } from 'constructs';
import { addWarnings } from './warnings.ts';

/**
 * Only `app.synth()` writes a file for each chart; every other output has its own order. The dependency is not added here, because
 * cdk8s would then put a number in front of every file name, and scripts that name the files would fail.
 */
export function warnOfChartOrder(scope: IConstruct): void {
  const app = scope.node.root;
  if (!(app instanceof App) || app.yamlOutputType !== YamlOutputType.FILE_PER_CHART) return;
  const synth = app.synth.bind(app);
  app.synth = () => {
    addWarnings(scope, () => misorderedCharts(app));
    synth();
  };
}

function misorderedCharts(app: App): readonly string[] {
  const constructs = app.node.findAll().filter((each) => each !== app);
  if (constructs.some(ordersCharts)) return [];
  const objects = constructs.filter((each) => ApiObject.isApiObject(each));
  const creators = new Map(objects.filter(({ kind }) => kind === 'Namespace').map(({ name, chart }) => [name, chart]));
  const warnings = objects.flatMap(({ chart, metadata: { namespace = '' } }) => {
    const creator = creators.get(namespace);
    if (creator === undefined || fileOf(creator, app) <= fileOf(chart, app)) return [];
    const [early, late] = [chart.node.path, creator.node.path];
    return [
      `kubectl applies chart ${early} before chart ${late}, which creates its namespace ${namespace}, so the first apply fails. Call addDependency on chart ${early} with chart ${late}; cdk8s then numbers the files in that order.`,
    ];
  });
  return [...new Set(warnings)];
}

/** Whether the construct makes one chart depend on another. The user has then chosen an order, and the files are numbered by it. */
function ordersCharts(construct: IConstruct): boolean {
  const chartOf = ({ node }: IConstruct) => node.scopes.findLast((scope) => Chart.isChart(scope));
  const isNested = Chart.isChart(construct) && construct.node.scopes.filter((scope) => Chart.isChart(scope)).length > 1;
  return isNested || construct.node.dependencies.some((other) => chartOf(other) !== chartOf(construct));
}

function fileOf(chart: Chart, { outputFileExtension }: App): string {
  return `${Names.toDnsLabel(chart)}${outputFileExtension}`;
}
