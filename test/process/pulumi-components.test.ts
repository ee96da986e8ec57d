/** The components of `rossoctl/pulumi` against Pulumi's mocks, which are global and so need a process of their own. */

import assert from 'node:assert/strict';
import test from 'node:test';
import { Provider } from '@pulumi/kubernetes/provider.js';
import { CustomResource, isSecret, type Output, output, runtime, secret } from '@pulumi/pulumi';
import { App, Chart } from 'cdk8s';
import * as constructs from '../../constructs/index.ts';
import { Agent, Platform, Tool } from '../../pulumi/index.ts';
import { settled } from '../../stacks/settled.ts';
import { manifestsOf } from '../../stacks/tree.ts';
import {
  containerOf,
  current,
  digest,
  image,
  isUnknown,
  type Json,
  notYet,
  onDev,
  start,
  valueOf,
  withoutSecrets,
} from './pulumi-mocks.ts';
import './pulumi-refusals.suite.ts';

test('an agent has the objects of the construct, whether its arguments are plain, promises or Outputs', async (t) => {
  const run = await start(t);
  const props = { image, port: 9000, replicas: 2, env: { A: 'a', B: { secret: 'keys', key: 'b' } }, args: ['-v'] };
  const weather = new Agent('weather', {
    ...onDev(),
    namespace: output('team1'),
    image: Promise.resolve(image),
    port: output(9000),
    replicas: output(2),
    env: { A: output('a'), B: { secret: output('keys'), key: 'b' }, C: output(undefined) },
    args: output(['-v']),
  });
  assert.equal(await valueOf(weather.url), 'http://weather.team1.svc:9000');
  assert.equal(await valueOf(weather.clientId), 'system:serviceaccount:team1:weather');
  const chart = new Chart(new App(), 'c', { namespace: 'team1' });
  const { node } = new constructs.Agent(chart, 'weather', props);
  const expected = manifestsOf(node.root as App).filter(({ metadata }) => metadata.name === 'weather');
  assert.equal(run.objects().length, 4);
  for (const { kind, ...manifest } of expected)
    assert.deepEqual(run.of(kind).inputs.spec, (manifest as Json).spec, kind);
  assert.deepEqual(run.warnings(), []);
});

test('a preview lists every object, and only the fields that follow from an unknown value are unknown', async (t) => {
  const run = await start(t, { preview: true });
  const platform = new Platform('rossoctl', {
    images: { registry: notYet() },
    namespaces: [{ name: 'team1' }],
    config: { identity: { url: notYet(), ca: notYet(), realm: 'agents' }, trace: { endpoint: notYet() } },
  });
  const weather = new Agent('weather', {
    platform,
    namespace: 'team1',
    image: notYet(),
    healthPath: notYet(),
    env: { PLAIN: 'text', URL: notYet(), KEY: { secret: notYet(), key: 'key' } },
    secretEnv: { TOKEN: notYet() },
  });
  assert.equal(await valueOf(weather.url), 'http://weather.team1.svc:8080');
  assert.equal((await settled(platform.issuer)).isKnown, false);
  const own = run.objects().filter(({ name }) => name.startsWith('team1/weather'));
  assert.deepEqual(own.map(({ inputs }) => String(inputs.kind)).sort(), [
    'AgentRuntime',
    'Deployment',
    'Secret',
    'Service',
    'ServiceAccount',
  ]);
  const { image: shown, env, ports } = containerOf(run.of('Deployment', 'weather'));
  assert.deepEqual([shown, env[2].value, env[3].valueFrom.secretKeyRef.name].map(isUnknown), [true, true, true]);
  assert.deepEqual([env[1].value, ports[0].containerPort], ['text', 8080]);
  assert.ok(isUnknown(run.of('ConfigMap', 'platform-config').inputs.data['config.yaml']));
  assert.doesNotMatch(JSON.stringify(run.objects().map(({ inputs }) => inputs)), /standin/);

  const names = run.objects().map(({ type, name }) => `${type} ${name}`);
  const known = await start(t);
  const config = { identity: { url: 'https://id.example', realm: 'agents' } };
  const real = new Platform('rossoctl', {
    images: { registry: 'example.test' },
    namespaces: [{ name: 'team1' }],
    config,
  });
  await valueOf(new Agent('weather', { platform: real, namespace: 'team1', image, secretEnv: { TOKEN: 't' } }).url);
  assert.deepEqual(
    names.sort(),
    known
      .objects()
      .map(({ type, name }) => `${type} ${name}`)
      .sort(),
  );
  assert.equal(await valueOf(real.issuer), 'https://id.example/realms/agents');
  assert.equal(await valueOf(real.tokenUrl), 'https://id.example/realms/agents/protocol/openid-connect/token');
  const needed: string[] = known
    .all()
    .find(({ type }) => type === 'rossoctl:pulumi:Agent')
    ?.request.getDependenciesList();
  assert.ok(
    needed.some((urn) => urn.includes('MutatingWebhookConfiguration')),
    'an agent waits for its platform',
  );
});

test('a secret variable goes to a Secret, and the pods follow that Secret’s UID', async (t) => {
  const run = await start(t);
  const env = { PLAIN: 'text', API_KEY: secret('hunter2-one') };
  await valueOf(new Tool('search', { ...onDev(), env, secretEnv: { TOKEN: 'hunter2-two' } }).url);
  const { name, inputs, request } = run.of('Secret');
  assert.equal(name, 'team1/search-secret-env');
  assert.deepEqual(runtime.deserializeProperty(inputs.data).value, {
    TOKEN: btoa('hunter2-two'),
    API_KEY: btoa('hunter2-one'),
  });
  assert.deepEqual([request.getReplaceonchangesList(), request.getDeletebeforereplace()], [['data'], true]);
  assert.doesNotMatch(withoutSecrets(run.all().map((each) => each.inputs)), new RegExp(`hunter2|${btoa('hunter')}`));
  const deployment = run.of('Deployment');
  assert.doesNotMatch(JSON.stringify(deployment.inputs), /hunter2/);
  assert.deepEqual(containerOf(deployment).env.at(-1), {
    name: 'API_KEY',
    valueFrom: { secretKeyRef: { name: 'search-secret-env', key: 'API_KEY' } },
  });
  assert.equal(deployment.inputs.spec.template.metadata.annotations['pulumi.rossoctl.io/secret-uid'], 'uid-1');
  const ofSpec = deployment.request.getPropertydependenciesMap().get('spec').getUrnsList();
  assert.deepEqual(ofSpec, [], 'otherwise replacing the Secret would delete the Deployment');
});

test('another secret stays secret in every field and output that follows from it', async (t) => {
  const run = await start(t);
  const config = { identity: { url: secret('https://hidden.example') } };
  const platform = new Platform('rossoctl', { image: 'example.test/rossoctl:1', config });
  await valueOf(new Agent('weather', { platform, namespace: 'team1', image: secret('hidden.example/weather:1') }).url);
  assert.equal(await isSecret(platform.issuer), true);
  assert.equal(containerOf(run.of('Deployment', 'weather')).image.value, 'hidden.example/weather:1');
  assert.doesNotMatch(withoutSecrets(run.all().map(({ inputs }) => inputs)), /hidden\.example/);
});

test('the objects depend on the resources that their inputs come from', async (t) => {
  const run = await start(t);
  class Built extends CustomResource {
    declare readonly ref: Output<string>;
  }
  await valueOf(
    new Agent('weather', { ...onDev(), image: new Built('docker:index:Image', 'built', { ref: digest }).ref }).url,
  );
  const component = run.all().find(({ type }) => type === 'rossoctl:pulumi:Agent');
  assert.match(component?.request.getDependenciesList().join(), /docker:index:Image::built$/);
  assert.equal(containerOf(run.of('Deployment')).image, digest);
});

test('without a provider, all components share one that has the stack’s settings and the needed options', async (t) => {
  const run = await start(t, { config: { 'kubernetes:context': 'dev' } });
  await Promise.all(['a', 'b'].map((name) => valueOf(new Agent(name, onDev()).url)));
  const [provider, ...others] = run.all().filter(({ type }) => type === 'pulumi:providers:kubernetes');
  assert.deepEqual(others, []);
  const { context, upsertExistingObjects, enableConfigMapMutable } = provider?.inputs ?? {};
  assert.deepEqual([context, upsertExistingObjects, enableConfigMapMutable], ['dev', 'true', 'true']);
  assert.ok(run.objects().every(({ request }) => request.getProvider().includes('kubernetes::rossoctl::')));
  assert.deepEqual(run.warnings(), []);
});

test('an agent uses the provider of its platform, and passes its timeouts on', async (t) => {
  const run = await start(t);
  const provider = new Provider('own', { upsertExistingObjects: true });
  const platform = new Platform('rossoctl', { image: 'example.test/rossoctl:1' }, { provider });
  const args = { platform, namespace: 'team1', image, timeout: '5m' };
  await valueOf(new Agent('weather', args, { customTimeouts: { create: '2m' } }).url);
  assert.ok(run.objects().every(({ request }) => request.getProvider().includes('kubernetes::own::')));
  const timeouts = run.of('AgentRuntime').request.getCustomtimeouts();
  assert.deepEqual([timeouts.getCreate(), timeouts.getUpdate()], ['2m', '5m']);
});

test('a stack that disables default providers gets none', async (t) => {
  const run = await start(t, { config: { 'pulumi:disable-default-providers': '["kubernetes"]' } });
  await valueOf(new Agent('weather', onDev()).url);
  assert.deepEqual([...new Set(run.objects().map(({ request }) => request.getProvider()))], ['']);
});

test('a stack of an earlier release still takes agents; one that exports the component is found', async (t) => {
  const run = await start(t);
  const weather = new Agent('weather', { ...onDev(), platform: Platform.fromStack('platform/released') });
  assert.deepEqual(
    [await valueOf(weather.url), await valueOf(weather.clientId)],
    ['http://weather.team1.svc:8080', undefined],
  );
  assert.equal(
    run.of('Deployment').inputs.spec.template.spec.schedulingGates,
    undefined,
    'its operator would not remove one',
  );
  assert.match(run.warnings().join(), /An earlier release .* clientId have no value/);
  assert.equal(await valueOf(Platform.fromStack('platform/component').issuer), current.issuer);
});

test('the programs of the manual run', async (t) => {
  const config = { 'team:registry': 'example.test/shop', 'team:image': image, 'team:openaiKey': 'k' };
  const run = await start(t, { config });
  const [shop, team] = [
    await import('../../examples/component/shop/platform.ts'),
    await import('../../examples/component/shop/team.ts'),
  ];
  const ids = await Promise.all([shop.clientId, team.clientId].map(valueOf));
  assert.deepEqual(ids, ['system:serviceaccount:shop:weather', 'system:serviceaccount:team1:research']);
  assert.equal(containerOf(run.of('Deployment', 'research')).env[1].value, 'http://search.team1.svc:8080');
});
