/**
 * Builds a cdk8s app for many agents from a CSV table with one row for each. Empty cells take the defaults in this
 * file.
 */

import { App, Chart } from 'cdk8s';
import { Agent, AgentNamespace, type AgentProps, type NamespaceConfig } from 'rossoctl';
import { rowsOf } from './table.ts';

const optional = ['pullSecrets', 'secretEnv', 'nodeSelector', 'tolerations'] as const;
const columns = ['namespace', 'name', 'image', 'model', 'skills', 'replicas', 'port', 'memory', ...optional] as const;
type Cells = Readonly<Record<(typeof columns)[number], string>>;

/** The values of empty cells. */
const defaults = { model: 'small', replicas: '1', port: '8080', memory: '256Mi' } as const satisfies Partial<Cells>;

/** Namespaces in which the platform's configuration is overridden for every agent. */
const namespaceDefaults: Readonly<Record<string, NamespaceConfig>> = {
  finance: { mtls: { mode: 'strict' } },
  operations: { trace: { sampling: { rate: 1 } } },
};

/**
 * Builds the app from a CSV table: its namespaces and one agent per row. Throws one error that lists every invalid row by its line in `file`.
 */
export function fleetApp(text: string, file: string): App {
  const app = new App();
  const namespaces = new Chart(app, 'namespaces', { disableResourceNameHashes: true });
  const agents = new Chart(app, 'agents', { disableResourceNameHashes: true });
  const problems: string[] = [];
  const lines = new Map<string, number>();
  for (const { line, cells } of readRows(text, file)) {
    const id = `${cells.namespace}/${cells.name}`;
    const earlier = lines.get(id);
    if (earlier !== undefined) {
      problems.push(`${file}:${line}: ${id} is on line ${earlier} already: give it another name`);
      continue;
    }
    lines.set(id, line);
    try {
      new Agent(agents, id.replace('/', '.'), propsOf(cells));
      namespaceOnce(namespaces, cells.namespace);
    } catch (error) {
      problems.push(
        ...messageOf(error)
          .split('\n')
          .map((message) => `${file}:${line}: ${message}`),
      );
    }
  }
  if (problems.length > 0) throw new Error(problems.join('\n'));
  return app;
}

function readRows(text: string, file: string) {
  try {
    const rows = rowsOf(text, columns, optional);
    // Reject an empty table, because applying a failed export would remove every agent and its namespace.
    if (rows.length === 0) throw new Error('has a header but no row; add at least one agent');
    return rows;
  } catch (error) {
    throw new Error(`${file}: ${messageOf(error)}`, { cause: error });
  }
}

function propsOf(cells: Cells): AgentProps {
  const { namespace, name, image } = cells;
  for (const column of columns) refuseArtefact(column, cells[column]);
  const own = (column: keyof typeof defaults) => cells[column] || defaults[column];
  if (/^[\d.]{1,7}m?$/.test(cells.memory)) {
    throw new Error(`memory: Kubernetes reads "${cells.memory}" as a few bytes; write Mi or Gi after the number`);
  }
  return {
    namespace,
    name,
    image,
    port: numberIn('port', own('port')),
    replicas: numberIn('replicas', own('replicas')),
    user: 1000,
    enableServiceLinks: false,
    env: { MODEL: own('model'), ...byKey('secretEnv', wordsIn(cells.secretEnv).map(secretVariable)) },
    // One Secret per namespace, which you create separately.
    envFromSecrets: ['model-credentials'],
    resources: { requests: { cpu: '50m', memory: own('memory') }, limits: { memory: own('memory') } },
    runtime: { skills: wordsIn(cells.skills) },
    ...(cells.pullSecrets && { imagePullSecrets: wordsIn(cells.pullSecrets) }),
    ...(cells.nodeSelector && { nodeSelector: byKey('nodeSelector', wordsIn(cells.nodeSelector).map(nodeLabel)) }),
    ...(cells.tolerations && { tolerations: wordsIn(cells.tolerations).map((key) => ({ key, operator: 'Exists' })) }),
  };
}

function wordsIn(cell: string): readonly string[] {
  return cell.split(/[\s,;|]+/).filter((word) => word !== '');
}

function byKey<Value>(column: string, entries: readonly (readonly [string, Value])[]): Record<string, Value> {
  const twice = entries.map(([key]) => key).find((key, at, keys) => keys.indexOf(key) < at);
  if (twice !== undefined) throw new Error(`${column}: ${twice} is set twice; keep one`);
  return Object.fromEntries(entries);
}

function secretVariable(word: string) {
  const [, name, secret, key] = /^(.+)=(.+)\/(.+)$/.exec(word) ?? [];
  if (name && secret && key) return [name, { secret, key }] as const;
  throw new Error(`secretEnv: "${word}" names no key of a Secret; write VARIABLE=SECRET/KEY`);
}

function nodeLabel(word: string) {
  const [, key, value] = /^(.+)=(.*)$/.exec(word) ?? [];
  if (key && value !== undefined) return [key, value] as const;
  throw new Error(`nodeSelector: "${word}" is not a label; write KEY=VALUE`);
}

/**
 * Rejects placeholders such as `N/A` and invisible characters. They would otherwise be accepted as the name of a model
 * or a skill.
 */
function refuseArtefact(column: string, cell: string): void {
  if (/^([-–—?]+|n\/a|na|nan|null|none|\\N|#.*)$/i.test(cell)) {
    throw new Error(`${column}: "${cell}" stands for a missing value; write the value, or nothing for the default`);
  }
  if (/[\p{Cf}\ufffd]/u.test(cell)) {
    throw new Error(`${column}: "${cell}" has an invisible or unreadable character; type it again, and save as UTF-8`);
  }
}

/**
 * Parses a whole number, and leaves its bounds to the construct. It accepts `3.0` from exports, but not the ambiguous
 * `9.000`.
 */
function numberIn(column: keyof typeof defaults, cell: string): number {
  if (/^\d+([.,]00?)?$/.test(cell)) return Number.parseInt(cell, 10);
  throw new Error(`${column}: "${cell}" is not a number; write one, or nothing for ${defaults[column]}`);
}

function namespaceOnce(chart: Chart, name: string): void {
  if (chart.node.tryFindChild(name) !== undefined) return;
  new AgentNamespace(chart, name, { name, defaults: namespaceDefaults[name] });
}

function messageOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}
