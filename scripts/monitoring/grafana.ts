/** Converts a dashboard from `dashboards.ts` to Grafana's JSON, using Grafana's own builders. */

import * as common from '@grafana/grafana-foundation-sdk/common';
import * as board from '@grafana/grafana-foundation-sdk/dashboard';
import { DataqueryBuilder } from '@grafana/grafana-foundation-sdk/prometheus';
import { PanelBuilder as StatBuilder } from '@grafana/grafana-foundation-sdk/stat';
import { PanelBuilder as GraphBuilder } from '@grafana/grafana-foundation-sdk/timeseries';

export interface Panel {
  readonly title: string;
  readonly description?: string;
  /** One of Grafana's units. Default: a count. */
  readonly unit?: 'reqps' | 'ops' | 'percentunit' | 's' | 'bytes';
}

/** A panel that shows the current value of one query. */
export interface Stat extends Panel {
  readonly query: string;
  /** The value at which the number turns red. */
  readonly badFrom?: number;
}

export interface Graph extends Panel {
  /** The queries, by their legend. */
  readonly queries: Readonly<Record<string, string>>;
}

export interface Dashboard {
  readonly name: string;
  readonly title: string;
  /**
   * The dashboard's variables. Each key is a label, and its value selects the series from which that label's values are
   * read.
   */
  readonly variables: Readonly<Record<string, string>>;
  /** The panels of the first row. Their number must divide 24, the number of columns. */
  readonly stats: readonly Stat[];
  /** The other rows by their heading, each with two or three graphs. */
  readonly rows: Readonly<Record<string, readonly Graph[]>>;
}

/** The variable has no braces, because Flux would substitute `${datasource}` itself. */
const datasource = { type: 'prometheus', uid: '$datasource' };
const columns = 24;

export function dashboardJson({ name, title, variables, stats, rows }: Dashboard): string {
  const others = new board.DashboardLinkBuilder('rossoctl').type(board.DashboardLinkType.Dashboards);
  const builder = new board.DashboardBuilder(`rossoctl / ${title}`)
    .uid(`rossoctl-${name}`)
    .tags(['rossoctl'])
    .time({ from: 'now-1h', to: 'now' })
    .refresh('1m')
    .tooltip(board.DashboardCursorSync.Crosshair)
    .link(others.tags(['rossoctl']).includeVars(true).keepTime(true))
    .withVariable(new board.DatasourceVariableBuilder('datasource').type('prometheus'));
  for (const [label, series] of Object.entries(variables)) builder.withVariable(variableOf(label, series));
  let id = 0;
  for (const stat of stats)
    builder.withPanel(
      statOf(stat)
        .id(++id)
        .span(columns / stats.length),
    );
  for (const [heading, graphs] of Object.entries(rows)) {
    builder.withRow(new board.RowBuilder(heading).id(++id));
    for (const graph of graphs)
      builder.withPanel(
        graphOf(graph)
          .id(++id)
          .span(columns / graphs.length),
      );
  }
  return `${JSON.stringify(builder.build(), undefined, 2)}\n`;
}

function variableOf(label: string, series: string) {
  return new board.QueryVariableBuilder(label)
    .datasource(datasource)
    .query(`label_values(${series}, ${label})`)
    .refresh(board.VariableRefresh.OnTimeRangeChanged)
    .sort(board.VariableSort.AlphabeticalAsc);
}

function statOf({ query, badFrom, ...panel }: Stat) {
  const bad = badFrom === undefined ? [] : [{ value: badFrom, color: 'red' }];
  const steps = [{ value: null, color: 'text' }, ...bad];
  return described(new StatBuilder(), panel)
    .height(4)
    .graphMode(common.BigValueGraphMode.None)
    .reduceOptions(new common.ReduceDataOptionsBuilder().calcs(['lastNotNull']))
    .thresholds(new board.ThresholdsConfigBuilder().mode(board.ThresholdsMode.Absolute).steps(steps))
    .withTarget(new DataqueryBuilder().refId('A').expr(query).instant());
}

function graphOf({ queries, ...panel }: Graph) {
  const targets = Object.entries(queries).map(([legend, query], at) =>
    new DataqueryBuilder().refId('ABCDEF'.charAt(at)).expr(query).legendFormat(legend).range(),
  );
  const legend = new common.VizLegendOptionsBuilder().showLegend(true).displayMode(common.LegendDisplayMode.List);
  return described(new GraphBuilder(), panel).height(8).min(0).legend(legend).targets(targets);
}

function described<B extends StatBuilder | GraphBuilder>(builder: B, { title, description, unit }: Panel): B {
  builder.title(title);
  builder.datasource(datasource);
  builder.unit(unit ?? 'short');
  if (description !== undefined) builder.description(description);
  return builder;
}
