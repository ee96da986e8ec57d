/** Charts whose files sort before their namespace, checked against the files that cdk8s writes. */

import assert from 'node:assert/strict';
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import test, { type TestContext } from 'node:test';
import { App, Chart } from 'cdk8s';
import { parseAllDocuments } from 'yaml';
import { Agent, AgentNamespace, AgentPlatform } from '../../constructs/index.ts';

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
  const read = (name: string) => readFileSync(path.join(outdir, name), 'utf8');
  return { app, platform, front, read, files: () => readdirSync(outdir).sort() };
}

test('a namespace that kubectl would read too late is copied whole into the first file, and no file is renamed', (t) => {
  const { app, read, files } = shop(t);
  app.synth();
  assert.deepEqual(files(), ['0-namespaces.json', 'front.k8s.yaml', 'platform.k8s.yaml', 'tools.k8s.yaml']);
  const objects = parseAllDocuments(read('platform.k8s.yaml')).map((document) => document.toJS());
  const front = objects.filter(({ kind, metadata }) => kind === 'Namespace' && metadata.name === 'front');
  assert.deepEqual(JSON.parse(read('0-namespaces.json')).items, front);
  assert.match(read('0-namespaces.json'), /\+argocd:skip-file-rendering/);
});

test('the copy is removed once the user orders the charts', (t) => {
  const { app, platform, front, files } = shop(t);
  app.synth();
  front.addDependency(platform);
  app.synth();
  assert.equal(files()[0], '0000-platform.k8s.yaml');
});
