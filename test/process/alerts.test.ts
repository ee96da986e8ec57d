/** The generated rules under Prometheus' own `promtool`, in their real times. `npm run test:alerts` makes the faults for real. */

import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import path from 'node:path';
import test from 'node:test';
import { stringify } from 'yaml';
import { ensurePrometheus } from '../lab/node/debian-program.ts';
import { reportToStderr } from '../lab/progress.ts';
import { tempDir } from '../runtime/process/fixtures.ts';
import { alertRules, groups } from '../support/prometheus.ts';
import { type Case, cases, type Inputs } from './alert-cases.ts';

const promtool = await ensurePrometheus('promtool', reportToStderr);

const seriesOf = (install: string, inputs: Inputs) =>
  Object.entries(inputs).map(([series, values]) => ({ series: series.replace('{', `{install="${install}",`), values }));

/** Another install is always in the opposite state, and must make no difference. */
function bothWays({ alert, fires, quiet, labels = {}, summary, minute = 35 }: Case) {
  const rule = alertRules.find((each) => each.alert === `Rossoctl${alert}`) ?? assert.fail(`there is no ${alert}`);
  const action = rule.annotations.action.replaceAll(
    /\{\{ \$labels\.(\w+) \}\}/g,
    (_, name: string) => labels[name] ?? '',
  );
  // An AlertmanagerConfig gets only the alerts of its own namespace, so one that names no agent's must name the operator's.
  const all = { severity: rule.labels.severity, install: 'rossoctl-system', namespace: 'rossoctl-system', ...labels };
  const firing = { exp_labels: all, exp_annotations: { summary, action } };
  const run = (own: Inputs, other: Inputs, expected: readonly object[]) => ({
    interval: '1m',
    input_series: [...seriesOf('rossoctl-system', own), ...seriesOf('other', other)],
    alert_rule_test: [{ alertname: rule.alert, eval_time: `${minute}m`, exp_alerts: expected }],
  });
  const healthy = { ...fires, ...quiet };
  return [run(fires, healthy, [firing]), run(healthy, fires, [])];
}

test('every alert fires with its summary, and stays silent just short of its fault', (t) => {
  assert.deepEqual(
    new Set(cases.map(({ alert }) => `Rossoctl${alert}`)),
    new Set(alertRules.map(({ alert }) => alert)),
  );
  const dir = tempDir(t);
  const write = (name: string, content: object): string => {
    writeFileSync(path.join(dir, name), stringify(content, { aliasDuplicateObjects: false }));
    return path.join(dir, name);
  };
  // Each alert in a file of its own, or promtool would evaluate all of them for every case.
  const files = [...Map.groupBy(cases, ({ alert }) => `Rossoctl${alert}`)].map(([alert, own]) => {
    const rules = groups.flatMap((group) => group.rules).filter((rule) => !('alert' in rule) || rule.alert === alert);
    const ruleFile = write(`${alert}.yaml`, { groups: [{ name: alert, rules }] });
    return write(`${alert}.test.yaml`, { rule_files: [ruleFile], tests: own.flatMap(bothWays) });
  });
  const { status, stdout, stderr } = spawnSync(promtool, ['test', 'rules', ...files], { encoding: 'utf8' });
  assert.equal(status, 0, stdout + stderr);
});
