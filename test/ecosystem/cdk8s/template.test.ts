/** The packed file in the project that `cdk8s init typescript-app` makes, installed by npm, with the template's configuration as it is. */

import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import test, { after, before } from 'node:test';
import { parseAllDocuments } from 'yaml';
import { packed } from '../../support/packed.ts';

const root = path.resolve(import.meta.dirname, '../../..');
const work = mkdtempSync(path.join(tmpdir(), 'rossoctl-cdk8s-'));
const project = path.join(work, 'shop');
after(() => rmSync(work, { recursive: true, force: true }));

const env = {
  ...process.env,
  CDK8S_CHECK_UPGRADE: 'false',
  npm_config_audit: 'false',
  npm_config_fund: 'false',
  npm_config_update_notifier: 'false',
  npm_config_prefer_offline: 'true',
};

function run(program: string, args: readonly string[], more: object = {}): string {
  const { status, stdout, stderr } = spawnSync(program, args, {
    cwd: project,
    env: { ...env, ...more },
    encoding: 'utf8',
  });
  assert.equal(status, 0, `${program} ${args.join(' ')}\n${stdout}${stderr}`);
  return stdout + stderr;
}

let templateMain = '';

before(() => {
  // The template's last step runs `cdk8s import`, which downloads from GitHub. Nothing here uses its result, so that one call is left out.
  const npm = execFileSync('sh', ['-c', 'command -v npm'], { encoding: 'utf8' }).trim();
  const shims = path.join(work, 'shims');
  for (const folder of [shims, project]) mkdirSync(folder);
  writeFileSync(path.join(shims, 'npm'), `#!/bin/sh\n[ "$*" = "run import" ] || exec '${npm}' "$@"\n`, { mode: 0o755 });
  const cli = path.join(root, 'node_modules/cdk8s-cli/bin/cdk8s');
  run(process.execPath, [cli, 'init', 'typescript-app'], { PATH: `${shims}:${process.env['PATH']}` });
  run('npm', ['install', packed().tarball]);
  templateMain = readFileSync(path.join(project, 'main.ts'), 'utf8');
});

function writeMain(imports: string, resources: string): void {
  const main = templateMain.replace('// define resources here', () => resources);
  writeFileSync(path.join(project, 'main.ts'), `${imports}\n${main}`);
}

/** Runs `npm run build` and returns the objects. The template's test compares with a snapshot, which its user renews after a change. */
function build() {
  run('npm', ['run', 'compile']);
  run('npm', ['test', '--', '-u']);
  assert.match(run('npm', ['run', 'build']), /Tests: +1 passed, 1 total/);
  return parseAllDocuments(readFileSync(path.join(project, 'dist/shop.k8s.yaml'), 'utf8')).map((each) => each.toJS());
}

/** In MB, after a garbage collection. */
function memoryOfTsc(): number {
  const report = run(process.execPath, [
    '--expose-gc',
    'node_modules/typescript/bin/tsc',
    '--noEmit',
    '--extendedDiagnostics',
  ]);
  return Number(/^Memory used: +(\d+)K/m.exec(report)?.[1]) / 1024;
}

const oneAgent = [
  "import { Agent } from 'rossoctl';",
  "new Agent(this, 'weather', { namespace: 'team1', image: 'registry.example/weather:1' });",
] as const;

test('an Agent adds at most a quarter to the memory of tsc', (t) => {
  writeMain('', '');
  const without = memoryOfTsc();
  writeMain(...oneAgent);
  const withAgent = memoryOfTsc();
  t.diagnostic(`tsc: ${without.toFixed(1)} MB without the package, ${withAgent.toFixed(1)} MB with it`);
  assert.ok(withAgent <= without * 1.25, `${without} MB became ${withAgent} MB`);
});

test('npm run build passes with an Agent, jest included', () => {
  writeMain(...oneAgent);
  const kinds = build().map(({ kind }) => String(kind));
  assert.deepEqual(kinds.sort(), ['AgentRuntime', 'Deployment', 'Service', 'ServiceAccount']);
  assert.match(readFileSync(path.join(project, '__snapshots__/main.test.ts.snap'), 'utf8'), /"kind": "AgentRuntime"/);
});

for (const release of ['cdk8s-plus-33', 'cdk8s-plus-34']) {
  test(`npm run build passes with a platform and ${release}, whose types rossoctl/cdk8s-plus takes on`, () => {
    // The template has 33, which stays beside a later one.
    if (release !== 'cdk8s-plus-33') run('npm', ['install', `${release}@2.0.54`]);
    writeMain(
      `import * as kplus from '${release}';
import { Agent, AgentPlatform, Tool } from 'rossoctl';
import { PlusService, PlusWorkload } from 'rossoctl/cdk8s-plus';`,
      `new AgentPlatform(this, 'platform', { image: 'registry.example/rossoctl:1', featureGates: { injectTools: true } });
const metadata = { namespace: 'team1' };
const workload = new kplus.Deployment(this, 'search', { metadata, containers: [{ image: 'registry.example/search:1', portNumber: 80 }] });
const search = new Tool(this, 'tool', { name: 'search', workload });
const KEY = kplus.Secret.fromSecretName(this, 'secret', 'openai').envValue('k');
const agent = new Agent(this, 'weather', { ...metadata, image: 'registry.example/weather:1', env: { KEY, SEARCH_URL: search.url } });
const ingress: kplus.Ingress = PlusService.of(agent).exposeViaIngress('/weather');
const target: kplus.Deployment = PlusWorkload.of(agent);
if (!(target instanceof kplus.Deployment && ingress instanceof kplus.Ingress)) throw new Error('another release');
new kplus.HorizontalPodAutoscaler(this, 'scale', { metadata, target, maxReplicas: 5 });
// @ts-expect-error The types are not any.
void PlusWorkload.of(agent).unknown;`,
    );
    const objects = build();
    const find = (kind: string) => objects.find((each) => each.kind === kind && each.metadata.name === 'weather');
    assert.equal(find('Ingress').spec.rules[0].http.paths[0].backend.service.name, 'weather');
    assert.deepEqual(find('Deployment').spec.template.spec.containers[0].env[1], {
      name: 'KEY',
      valueFrom: { secretKeyRef: { name: 'openai', key: 'k' } },
    });
  });
}
