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
import { alertRules, monitoringFile } from '../support/prometheus.ts';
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
  const firing = { exp_labels: { ...rule.labels, ...labels }, exp_annotations: { summary, action } };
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
  const file = path.join(tempDir(t), 'cases.yaml');
  const all = { rule_files: [monitoringFile('rules.yaml')], tests: cases.flatMap(bothWays) };
  writeFileSync(file, stringify(all, { aliasDuplicateObjects: false }));
  const { status, stdout, stderr } = spawnSync(promtool, ['test', 'rules', file], { encoding: 'utf8' });
  assert.equal(status, 0, stdout + stderr);
});
