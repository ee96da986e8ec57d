/** Teams' stacks beside a platform's that tells them what it watches: refusals, the example of a component, a renaming, and the end. */

import assert from 'node:assert/strict';
import { globSync, readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { after, before, describe, test } from 'node:test';
import { Yaml } from 'cdk8s';
import { kinds } from '../../runtime/api/kinds.ts';
import { install } from '../../runtime/api/names.ts';
import { findInstalledObjects, textOf } from '../../runtime/operator/install/installed-objects.ts';
import { startPulumiBed } from './bed.ts';
import { changesOf, type Stack, startProgram } from './project.ts';

const example = path.resolve(import.meta.dirname, '../../examples/component');

let bed: Awaited<ReturnType<typeof startPulumiBed>>;
let platform: Stack;
let teamStack: Stack;

const teamOf = (...names: readonly string[]) => ({
  agents: {
    platform: 'dev',
    namespace: 'team1',
    agents: Object.fromEntries(names.map((name) => [name, { image: 'example.test/agent:1', user: 1000, replicas: 0 }])),
  },
});

before(async () => {
  bed = await startPulumiBed('teams');
  const image = 'example.test/rossoctl:1';
  const namespaces = [{ name: 'team1' }, { name: 'team2' }];
  platform = await bed.stack('dev', { platform: { image, mode: 'namespaced', namespaces } });
  teamStack = await bed.stack('team', teamOf('weather', 'billing'));
});
after(() => bed.stop());

test('a team is refused, with what to do, before its platform and where that does not watch', async () => {
  await assert.rejects(
    teamStack.preview(),
    /config\.rossoctl:agents\.platform: stack organization\/rossoctl\/dev has no output platform: run pulumi up there first/,
  );
  await platform.run('up');
  const elsewhere = teamOf('weather');
  teamStack.configure({ agents: { ...elsewhere.agents, namespace: 'team3' } });
  await assert.rejects(
    teamStack.preview(),
    /error: .*config\.rossoctl:agents\.namespace: team3 is not watched by the platform dev, which watches team1, team2: add it to namespaces there/,
  );
});

interface Kubeconfig {
  readonly contexts: readonly { readonly name: string; readonly context: object }[];
  readonly clusters: readonly object[];
}

/** A kubeconfig of which only the context of this name leads to the cluster; the current one leads nowhere. */
function elsewhereBut(name = ''): string {
  const { contexts, clusters, ...rest } = JSON.parse(readFileSync(bed.plane.kubeconfigPath, 'utf8')) as Kubeconfig;
  const [{ context } = { context: {} }] = contexts;
  const nowhere = { name: 'nowhere', cluster: { server: 'https://127.0.0.1:1' } };
  return JSON.stringify({
    ...rest,
    'current-context': 'elsewhere',
    contexts: [
      { name, context },
      { name: 'elsewhere', context: { ...context, cluster: 'nowhere' } },
    ],
    clusters: [...clusters, nowhere],
  });
}

/** A team's program with a state that it shares with the platform's, as the stacks of one organization do; settings are the test's. */
async function projectOf(team: string) {
  const { dir } = bed.plane;
  const project = path.join(dir, team);
  const settings = Yaml.load(path.join(example, team, 'Pulumi.dev.yaml')) as readonly {
    readonly config: Readonly<Record<string, string>>;
  }[];
  const documented = settings[0]?.config ?? {};
  const env = { PULUMI_BACKEND_URL: `file://${path.join(dir, 'pulumi-state')}` };
  const pulumi = await startProgram(path.join(example, team), project, env);
  const kubeconfig = path.join(project, 'kubeconfig');
  writeFileSync(kubeconfig, elsewhereBut(documented['kubernetes:context']));
  const config = { ...documented, 'kubernetes:kubeconfig': kubeconfig, [`${team}:await`]: 'false' };
  writeFileSync(path.join(project, 'Pulumi.dev.yaml'), Yaml.stringify({ config }));
  return pulumi;
}

async function agentsIn(namespace: string): Promise<readonly string[]> {
  const { items } = await bed.client.list(kinds.agentRuntime, { namespace });
  return items.map(({ metadata }) => metadata.name ?? '').sort();
}

describe('the example of a component', () => {
  before(() => bed.removeWebhooks());

  test('team1: a preview, one up, no change afterwards, and an end', async () => {
    const pulumi = await projectOf('team1');
    const preview = async () => changesOf(await pulumi('preview', '--json')).map(({ op, urn }) => `${op} ${urn}`);
    const planned = await preview();
    assert.ok(planned.every((step) => step.startsWith('create ')));
    const objects = planned.filter((step) => step.includes('::team1/'));
    assert.equal(objects.length, 10, objects.join('\n'));

    await pulumi('up', '--yes', '--skip-preview');
    assert.deepEqual(await agentsIn('team1'), ['maps', 'weather']);
    const endpoints = { weather: 'http://weather.team1.svc:8080', maps: 'http://maps.team1.svc:9000' };
    assert.deepEqual(JSON.parse(await pulumi('stack', 'output', '--json')), { endpoints });
    assert.deepEqual(await preview(), []);

    await pulumi('destroy', '--yes', '--skip-preview');
    assert.deepEqual(await agentsIn('team1'), []);
  });

  test('team2 has the same component with agents of its own', async () => {
    const pulumi = await projectOf('team2');
    const out = await pulumi('up', '--yes', '--skip-preview');
    assert.deepEqual(await agentsIn('team2'), ['billing']);
    assert.match(out, /billing *: "http:\/\/billing\.team2\.svc:8080"/);
  });
});

test('a component keeps a secret out of the state and the workload, and a new one changes the pod template', async () => {
  const { dir, kubeconfigPath } = bed.plane;
  const [project, state] = [path.join(dir, 'components'), path.join(dir, 'pulumi-state')];
  const env = { PULUMI_BACKEND_URL: `file://${state}`, KUBECONFIG: kubeconfigPath };
  const pulumi = await startProgram(path.join(import.meta.dirname, 'components'), project, env);
  const upWith = async (key: string) => {
    writeFileSync(path.join(project, 'key.txt'), key);
    const out = await pulumi('up', '--yes', '--skip-preview', '--diff');
    const { data } = await bed.client.get(kinds.secret, { namespace: 'team1', name: 'keyed-secret-env' });
    assert.deepEqual(data, { API_KEY: btoa(key) });
    const deployment = await bed.client.get(kinds.deployment, { namespace: 'team1', name: 'keyed' });
    const stored = globSync(path.join(state, '.pulumi/*/components/**/*.json')).map((file) =>
      readFileSync(file, 'utf8'),
    );
    assert.match(stored.join(), /keyed-secret-env/);
    for (const hidden of [key, btoa(key), 'hidden.test']) assert.ok(![out, ...stored].join().includes(hidden), hidden);
    assert.ok(!JSON.stringify(deployment).includes(key));
    return deployment;
  };
  const [first, second] = [await upWith('first-0a1b2c3d'), await upWith('second-4e5f6a7b')];
  assert.equal(second.metadata.uid, first.metadata.uid);
  assert.notDeepEqual(second.spec.template.metadata?.annotations, first.spec.template.metadata?.annotations);
  await pulumi('destroy', '--yes', '--skip-preview');
});

test('a renamed agent is a new one and the old one gone, and nothing else', async () => {
  teamStack.configure({ ...teamOf('weather', 'billing'), cluster: { identifier: 'first' } });
  await teamStack.run('up');
  // The stack keeps that identifier when the setting goes.
  teamStack.configure(teamOf('forecast', 'billing'));
  const planned = (await teamStack.preview()).map(({ op, urn }) => `${op} ${urn.slice(urn.lastIndexOf(':') + 1)}`);
  const four = (op: string, name: string) => Array.from({ length: 4 }, () => `${op} team1/${name}`);
  assert.deepEqual(planned.sort(), [...four('create', 'forecast'), ...four('delete', 'weather')].sort());
  await teamStack.run('up');
  assert.deepEqual(await agentsIn('team1'), ['billing', 'forecast']);
});

test('a new identifier for the same cluster is refused, because Pulumi would delete every object', async () => {
  teamStack.configure({ ...teamOf('forecast', 'billing'), cluster: { identifier: 'production' } });
  await assert.rejects(teamStack.run('up'), /identifier: was "first", .*: set it back or leave it out/);
});

test('a platform that goes before its teams takes their resources along, and their stacks end as well', async () => {
  await platform.run('destroy');
  await teamStack.run('destroy');
  const { gates, resources } = await findInstalledObjects(bed.client, install.namespace);
  assert.deepEqual([...gates, ...resources].map(textOf), []);
});
