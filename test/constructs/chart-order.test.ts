/** The warning about charts whose files sort before their namespace, checked against the files that cdk8s writes. */

import assert from 'node:assert/strict';
import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import test, { type TestContext } from 'node:test';
import { App, Chart } from 'cdk8s';
import { Agent, AgentNamespace, AgentPlatform } from '../../constructs/index.ts';
import { manifestsOf } from '../../stacks/tree.ts';

function shop(t: TestContext) {
  const outdir = mkdtempSync(path.join(tmpdir(), 'chart-order-'));
  t.after(() => rmSync(outdir, { recursive: true }));
  const app = new App({ outdir });
  const platform = new Chart(app, 'platform');
  new AgentPlatform(platform, 'rossoctl', { images: { registry: 'example.test' } });
  const [front = assert.fail()] = ['front', 'tools'].map((namespace) => {
    new AgentNamespace(platform, namespace, { name: namespace });
    const chart = new Chart(app, namespace, { namespace });
    new Agent(chart, 'agent', { image: 'example.test/agent:1' });
    return chart;
  });
  const write = t.mock.method(process.stderr, 'write', () => true);
  const warnings = () =>
    write.mock.calls.map((call) => String(call.arguments[0])).filter((line) => line.includes('addDependency'));
  return { app, platform, front, warnings, files: () => readdirSync(outdir).sort() };
}

test('a chart that kubectl reads before its namespace is named, and no file is renamed', (t) => {
  const { app, warnings, files } = shop(t);
  app.synth();
  assert.deepEqual(files(), ['front.k8s.yaml', 'platform.k8s.yaml', 'tools.k8s.yaml']);
  assert.equal(warnings().length, 1);
  assert.match(warnings().join(), /chart front before chart platform, which creates its namespace front/);
});

test('the advice puts the platform first', (t) => {
  const { app, platform, front, warnings, files } = shop(t);
  front.addDependency(platform);
  app.synth();
  assert.deepEqual([files()[0], warnings()], ['0000-platform.k8s.yaml', []]);
});

test('an output with its own order gets no warning', (t) => {
  const { app, warnings } = shop(t);
  manifestsOf(app);
  assert.deepEqual(warnings(), []);
});
