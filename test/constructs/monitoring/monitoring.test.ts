/** The prop `monitoring`: which objects it makes, and what keeps them, the sidecars and the runbook in step. */

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import path from 'node:path';
import test from 'node:test';
import { parse } from 'yaml';
import { ruleGroups } from '../../../constructs/monitoring/rules.ts';
import { sidecarFailures } from '../../../runtime/api/monitoring.ts';
import { treeOf } from '../../../stacks/tree.ts';
import { one, platform, type Synthesized, testRefusedProps } from '../synthesized.ts';

const read = (file: string) => readFileSync(path.resolve(import.meta.dirname, '../../..', file), 'utf8');
const ofMonitoring = (objects: readonly Synthesized[]) =>
  objects.filter(({ metadata }) => metadata.labels?.['app.kubernetes.io/component'] === 'monitoring');
const alerts = ruleGroups('ops').flatMap(({ rules }) => rules.flatMap((rule) => ('alert' in rule ? [rule] : [])));
const blue = {
  instance: 'blue',
  namespace: 'blue-system',
  crds: 'shared',
  watch: { kind: 'namespaced', namespaces: ['team2'] },
} as const;

test('by default an install brings the dashboards alone, and a second install none, which would have the same uids', () => {
  const made = ofMonitoring(platform());
  assert.deepEqual(
    made.map(({ metadata, data }) => [metadata.name, metadata.labels?.['grafana_dashboard'], Object.keys(data)]),
    ['fleet', 'agent', 'operator'].map((name) => [`rossoctl-dashboard-${name}`, '1', [`rossoctl-${name}.json`]]),
  );
  assert.deepEqual(
    JSON.parse(made[0]?.['data']['rossoctl-fleet.json']),
    JSON.parse(read('monitoring/dashboards/fleet.json')),
  );
  assert.deepEqual(ofMonitoring(platform(blue)), []);
  assert.deepEqual(ofMonitoring(platform({ monitoring: { dashboards: false } })), []);
  assert.equal(ofMonitoring(platform({ ...blue, monitoring: { dashboards: true } })).length, 3);
});

test('the objects for the Prometheus Operator have the labels, and are applied last', () => {
  const monitoring = { dashboards: false, prometheusOperator: true, labels: { release: 'kps' } };
  const made = ofMonitoring(platform({ monitoring }));
  assert.deepEqual(new Set(made.map(({ metadata }) => metadata.labels?.['release'])), new Set(['kps']));
  assert.deepEqual(
    treeOf(made).flatMap((file) => (file.path.endsWith('.yaml') ? file.path : [])),
    ['podmonitor-rossoctl-operator', 'podmonitor-rossoctl-sidecars', 'prometheusrule-rossoctl'].map(
      (name) => `75-monitoring/rossoctl-system/${name}.yaml`,
    ),
  );
  assert.deepEqual(one(made, 'PodMonitor', 'rossoctl-sidecars')['spec'].namespaceSelector, { any: true });
  assert.deepEqual(one(made, 'PrometheusRule')['spec'], parse(read('monitoring/rules.yaml')));
});

test('one of several installs scrapes its own namespaces, and its alerts read its own series', () => {
  const monitoring = { prometheusOperator: true, runbookUrl: 'https://wiki.example/runbook.md' };
  const made = ofMonitoring(platform({ ...blue, monitoring }, (it) => it.watchNamespace('added')));
  assert.deepEqual(
    made.map(({ spec }) => spec.namespaceSelector?.matchNames),
    [['blue-system'], ['added', 'team2'], undefined],
  );
  assert.doesNotMatch(JSON.stringify(made), /rossoctl-system|\$install/);
  const [{ expr, annotations }] = one(made, 'PrometheusRule')['spec'].groups[0].rules;
  assert.equal(expr, 'absent(rossoctl_build_info{install="blue-system"})');
  assert.equal(annotations.runbook_url, 'https://wiki.example/runbook.md#rossoctloperatordown');
});

test("scrapers join the platform's configuration", () => {
  const scrapers = [{ namespaceSelector: { matchLabels: { team: 'monitoring' } } }];
  const objects = platform({ monitoring: { scrapers }, config: { networkPolicy: { verifiedEgress: 'agents' } } });
  assert.deepEqual(parse(one(objects, 'ConfigMap', 'rossoctl-platform-config')['data']['config.yaml']), {
    networkPolicy: { verifiedEgress: 'agents', scrapers },
  });
});

testRefusedProps('AgentPlatform', platform, [
  [{ monitoring: { labels: { release: 'kps' } } }, /monitoring\.labels: .*set monitoring\.prometheusOperator: true/],
  [{ monitoring: { prometheusOperator: true, labels: { 'a b': 'c' } } }, /monitoring\.labels: the key "a b"/],
  [{ monitoring: { prometheusOperator: true, runbookUrl: 'https://a.example/#b' } }, /monitoring\.runbookUrl/],
  [{ monitoring: { scrapers: [{}] } }, /monitoring\.scrapers\[0\]: selects nothing/],
  [{ monitoring: { scrapers: [] }, config: { networkPolicy: { scrapers: [] } } }, /monitoring\.scrapers: is also in/],
]);

test('the runbook has one entry for each alert, with its severity, its time and the four parts', () => {
  const entries = read('docs/runbook.md').split(/^### /m).slice(1);
  const told = entries.map((entry) => {
    const [, alert, severity = '', after = '0m'] = /^(\w+)\n\n(\w+), (?:after (\w+)|at once):/.exec(entry) ?? [];
    return [alert, severity.toLowerCase(), after, entry.match(/(?<=^- \*\*)[\w ]+/gm)];
  });
  const parts = ['Impact', 'Check', 'Fix', 'Resolved when'];
  assert.deepEqual(
    told,
    alerts.map((rule) => [rule.alert, rule.labels.severity, rule.for, parts]),
  );
});

test('every metric that an alert or a dashboard reads is one that the programs make', () => {
  const files = ['rules.yaml', 'dashboards/fleet.json', 'dashboards/agent.json', 'dashboards/operator.json'];
  const names = files.flatMap((file) => read(`monitoring/${file}`).match(/[\w:]+(?=\{install=)/g) ?? []);
  const reference = read('docs/reference/metrics.md');
  assert.deepEqual(
    [...new Set(names)].filter((name) => !reference.includes(`\`${name.replace(/_bucket$/, '')}\``)).sort(),
    ['ALERTS', 'pod:rossoctl_agent:info', 'process_cpu_seconds_total', 'process_resident_memory_bytes', 'up'],
  );
});

test('the alert on failing calls knows every refusal with status 5xx', () => {
  const reasons = [...read('docs/reference/refusals.md').matchAll(/^\| `([\w-]+)` \| 5\d\d /gm)].map(
    ([, each]) => each,
  );
  const known: readonly unknown[] = Object.values(sidecarFailures).flat();
  assert.ok(reasons.length > 5);
  assert.deepEqual(
    reasons.filter((reason) => !known.includes(reason)),
    [],
  );
});
