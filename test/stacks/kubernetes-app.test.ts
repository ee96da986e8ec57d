/** Pulumi registers the same objects as the plain YAML, with names derived only from the objects. */

import assert from 'node:assert/strict';
import path from 'node:path';
import test, { before } from 'node:test';
import { Provider, type ProviderArgs } from '@pulumi/kubernetes/provider.js';
import { type ComponentResourceOptions, output, runtime } from '@pulumi/pulumi';
import { ApiObject, App, Chart } from 'cdk8s';
import { Agent, Tool } from '../../constructs/index.ts';
import { environments } from '../../stacks/environments.ts';
import { KubernetesApp, type KubernetesAppArgs, providerOptions } from '../../stacks/kubernetes-app.ts';
import { platformFacts } from '../../stacks/platform-facts.ts';
import { referencedPlatform } from '../../stacks/referenced-platform.ts';
import { type Manifest } from '../../stacks/tree.ts';
import { appOf, manifestsFor } from '../support/environments.ts';

const registered: { readonly type: string; readonly name: string; readonly inputs: Manifest }[] = [];
before(() =>
  runtime.setMocks(
    {
      newResource: ({ type, name, inputs }) => {
        if (type.startsWith('kubernetes:')) registered.push({ type, name, inputs: inputs as Manifest });
        return { id: name, state: inputs as object };
      },
      call: ({ inputs }) => ({ outputs: { platform: outputs[path.basename(inputs['name'])] } }),
    },
    'project',
    'stack',
    false,
    'acme',
  ),
);

const upserting = { 'kubernetes:upsertExistingObjects': 'true' };
before(() => runtime.setAllConfig(upserting));

let count = 0;
async function registeredBy(args: KubernetesAppArgs, opts: ComponentResourceOptions = {}) {
  registered.length = 0;
  const { urns } = new KubernetesApp(`app-${(count += 1)}`, args, opts);
  await Promise.all(urns.map((urn) => new Promise((resolve) => urn.apply(resolve))));
  return [...registered];
}

/** Without Pulumi's own annotations. */
function plain({ metadata, ...rest }: Manifest): Manifest {
  const kept = Object.entries(metadata.annotations ?? {}).filter(([key]) => !key.startsWith('pulumi.com/'));
  const { annotations: _, ...others } = metadata;
  return { ...rest, metadata: { ...others, ...(kept.length === 0 ? {} : { annotations: Object.fromEntries(kept) }) } };
}

const key = ({ apiVersion, kind, metadata }: Manifest) =>
  `${apiVersion} ${kind} ${metadata.namespace ?? ''}/${metadata.name}`;
const sorted = (manifests: readonly Manifest[]) => manifests.toSorted((a, b) => (key(a) < key(b) ? -1 : 1));

for (const environment of environments()) {
  test(`parity: ${environment}`, async () => {
    const found = await registeredBy({ app: appOf(environment), adopt: true });
    assert.deepEqual(sorted(found.map(({ inputs }) => plain(inputs))), sorted(manifestsFor(environment)));
  });
}

test('types and names are those of the objects, wherever the constructs are', async () => {
  const namesOf = async (id: string) => {
    const chart = new Chart(new App(), id, { namespace: 'team1' });
    new Agent(chart, 'weather', { image: 'example.test/weather:1' });
    return (await registeredBy({ app: App.of(chart) })).map(({ type, name }) => `${type} ${name}`).sort();
  };
  assert.deepEqual(await namesOf('a'), [
    'kubernetes:agent.rossoctl.dev/v1alpha1:AgentRuntime team1/weather',
    'kubernetes:apps/v1:Deployment team1/weather',
    'kubernetes:core/v1:Service team1/weather',
    'kubernetes:core/v1:ServiceAccount team1/weather',
  ]);
  assert.deepEqual(await namesOf('another-place'), await namesOf('a'));
});

test('annotations tell Pulumi what to wait for, or not to wait, and to take over', async () => {
  const hintsOf = async (args: Omit<KubernetesAppArgs, 'app'>, kind: string) => {
    const all = await registeredBy({ app: appOf('local'), ...args });
    return all.find(({ inputs }) => inputs.kind === kind)?.inputs.metadata.annotations;
  };
  const manager = { 'pulumi.com/patchFieldManager': 'pulumi-project-stack' };
  const ofWebhooks = { 'admissions.enforcer/disabled': 'true', ...manager };
  assert.deepEqual(await hintsOf({}, 'MutatingWebhookConfiguration'), {
    ...ofWebhooks,
    'pulumi.com/waitFor': 'jsonpath={.webhooks[*].clientConfig.caBundle}',
    'pulumi.com/timeoutSeconds': '600',
  });
  assert.deepEqual(await hintsOf({}, 'ServiceAccount'), manager);
  assert.deepEqual(await hintsOf({ await: false }, 'MutatingWebhookConfiguration'), {
    ...ofWebhooks,
    'pulumi.com/skipAwait': 'true',
  });
  assert.deepEqual(await hintsOf({ adopt: true }, 'ServiceAccount'), { ...manager, 'pulumi.com/patchForce': 'true' });
});

test('the provider waits for no pod of an agent, so that a broken one can end the update', async () => {
  const chart = new Chart(new App(), 'team', { namespace: 'team1' });
  new Agent(chart, 'weather', { image: 'example.test/weather:1' });
  new Tool(chart, 'search', { image: 'example.test/search:1' });
  const waits = (await registeredBy({ app: App.of(chart) })).map(
    ({ inputs: { kind, metadata } }) => `${kind} ${metadata.annotations?.['pulumi.com/waitFor']}`,
  );
  assert.deepEqual([...new Set(waits)].sort(), [
    'AgentRuntime jsonpath={.status.phase}',
    'Deployment jsonpath={.metadata.uid}',
    'Service jsonpath={.metadata.uid}',
    'ServiceAccount undefined',
  ]);
});

const agent = (id: string) => {
  const chart = new Chart(new App(), id, { namespace: 'team1' });
  new Agent(chart, 'weather', { image: 'example.test/weather:1' });
  return { chart, app: App.of(chart) };
};
const unfit: readonly (readonly [what: string, args: unknown, says: RegExp])[] = [
  ['no arguments', undefined, /^Error: KubernetesApp mine: app: is missing; must be an app of cdk8s: new App\(\)$/],
  ['the app itself for the arguments', agent('a').app, /KubernetesApp mine: app: is missing/],
  ['an empty section', {}, /app: is missing/],
  ['an app that is invalid', { app: {} }, /app: is not an App; must be an app of cdk8s/],
  ['a chart', { app: agent('team').chart }, /app: is the chart team; must be its app: App\.of\(chart\)/],
  [
    'a key that is mistyped',
    { ...agent('a'), chart: undefined, adpot: true },
    /mine: adpot: unknown key; did you mean adopt\?/,
  ],
  ['a resource option', { app: agent('a').app, providers: {} }, /mine: providers: unknown key; allowed are app, /],
  ['a timeout without a unit', { app: agent('a').app, timeout: '60' }, /mine: timeout: "60" is not allowed; .* 90s/],
  ['text for a switch', { app: agent('a').app, await: 'false' }, /mine: await: /],
  [
    'a release that is invalid',
    { app: agent('a').app, providerVersion: '^4' },
    /mine: providerVersion: "\^4" is not allowed/,
  ],
  [
    'unknown types',
    { app: agent('a').app, injects: { agents: true } },
    /mine: injects\.agents: unknown key; did you mean agent\?/,
  ],
];
for (const [what, args, says] of unfit) {
  test(`refused before anything is registered: ${what}`, () => {
    registered.length = 0;
    assert.throws(() => new KubernetesApp('mine', args as KubernetesAppArgs), says);
    assert.deepEqual(registered, []);
  });
}

test('refused before anything is registered: what synthesis refuses', () => {
  const { app, chart } = agent('a');
  new Agent(chart, 'again', { image: 'example.test/weather:1', name: 'weather' });
  assert.throws(() => new KubernetesApp('mine', { app }), /are defined 2 times, by a\/weather and a\/again/);
});

test('refused before anything is registered: an Output in an object of the app', () => {
  const { app, chart } = agent('a');
  new ApiObject(chart, 'own', {
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: { name: 'own' },
    data: { key: output('x') },
  });
  assert.throws(() => new KubernetesApp('mine', { app }), /holds a Pulumi Output\. .* components of rossoctl\/pulumi/);
});

interface Setup {
  /** Without it, the default provider. */
  readonly own?: ProviderArgs;
  readonly config?: Readonly<Record<string, string>>;
  readonly providerVersion?: string;
}
const providers: readonly (readonly [what: string, setup: Setup, remedy?: string])[] = [
  ['a provider with our options', { own: providerOptions }],
  ['a provider without them', { own: {} }, 'give it providerOptions of rossoctl/stacks/kubernetes-app'],
  ['a provider that needs no option', { own: {}, providerVersion: '4.28.0' }],
  ['the default provider', {}, 'run pulumi config set kubernetes:upsertExistingObjects true'],
  ['the default provider with the option', { config: upserting }],
];
for (const [what, { own, config = {}, providerVersion }, remedy] of providers) {
  test(`objects that exist, and ${what}: ${remedy ?? 'no warning'}`, async (t) => {
    const { mock } = t.mock.method(console, 'warn', () => {});
    runtime.setAllConfig(config);
    t.after(() => runtime.setAllConfig(upserting));
    const opts = own === undefined ? {} : { provider: new Provider(what, own) };
    await registeredBy({ app: agent('a').app, providerVersion }, opts);
    const remedies = mock.calls.map(({ arguments: [text] }) => String(text).split('; ').at(-1));
    assert.deepEqual(remedies, remedy === undefined ? [] : [remedy]);
  });
}

// A team's stack and the platform that it refers to may be of different releases.
const facts = platformFacts('dev', { image: 'i' });
const { injects: _, ...withoutInjects } = facts;
const newer = { ...facts, since: '9.9.9', injects: { ...facts.injects, job: true } };
const outputs: Readonly<Record<string, unknown>> = { same: facts, newer, older: withoutInjects };
for (const stack of Object.keys(outputs)) {
  test(`agents are installed on a platform whose facts are of the ${stack} release`, async () => {
    const { injects } = await referencedPlatform(stack);
    assert.equal((await registeredBy({ app: agent('agents').app, injects })).length, 4);
  });
}
