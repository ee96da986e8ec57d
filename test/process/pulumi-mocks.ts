/** Runs of a Pulumi program against the SDK's mocks, and the stacks that it can refer to. */

import assert from 'node:assert/strict';
import type { TestContext } from 'node:test';
import { type Output, output, runtime, unknown } from '@pulumi/pulumi';
import { Platform } from '../../pulumi/index.ts';
import { platformFacts } from '../../stacks/platform-facts.ts';
import { settled } from '../../stacks/settled.ts';

export type Json = ReturnType<typeof JSON.parse>;

export const current = platformFacts('dev', { keycloak: true, featureGates: { injectTools: true } });
const stacks: Readonly<Record<string, unknown>> = {
  'acme/platform/dev': current,
  'acme/platform/component': { urn: 'urn:…', facts: current },
  'acme/platform/released': { environment: 'released', namespace: 'rossoctl-system', requireImageDigest: false },
  'acme/platform/strict': platformFacts('strict', {
    requireImageDigest: true,
    mode: 'namespaced',
    namespaces: [{ name: 'team1' }],
  }),
};

/** Resolves when the SDK has nothing left to send. Its types leave this function out. */
export const quiet = (): Promise<void> => (runtime as Json).waitForRPCs();

/** Starts a run of a program. Returns what it registers, with the requests as the engine would get them. */
export async function start(t: TestContext, { preview = false, config = {} } = {}) {
  // The run before it may still be registering outputs.
  await quiet();
  const warnings = t.mock.method(console, 'warn', () => {});
  const mocks: runtime.Mocks = {
    newResource: ({ name, inputs }) => ({
      id: preview ? undefined : name,
      state: { ...inputs, ...(inputs.kind === 'Secret' && { metadata: { ...inputs.metadata, uid: 'uid-1' } }) },
    }),
    call: ({ inputs }) => ({ outputs: { platform: stacks[inputs['name']] } }),
  };
  await runtime.setMocks(mocks, 'team', 'dev', preview, 'acme');
  runtime.setAllConfig(config);
  const { mock } = t.mock.method(
    runtime.getMonitor() as never as { registerResource(request: Json): void },
    'registerResource',
  );
  const all = () =>
    mock.calls.map(({ arguments: [request] }) => ({
      type: request.getType() as string,
      name: request.getName() as string,
      inputs: request.getObject().toJavaScript(),
      request,
    }));
  return {
    all,
    objects: () => all().filter(({ type }) => type.startsWith('kubernetes:')),
    of: (kind: string, name = '') =>
      all().find((each) => each.inputs.kind === kind && each.name.endsWith(name)) ?? assert.fail(`no ${kind}`),
    warnings: () => warnings.mock.calls.map(({ arguments: [text] }) => String(text)),
  };
}

export const valueOf = async (value: Output<unknown>) => (await settled(value)).value;
/** How the SDK sends an unknown value and a secret. */
export const isUnknown = (value: unknown) => value === runtime.unknownValue;
const isHidden = (value: Json) => value?.[runtime.specialSigKey] === runtime.specialSecretSig;
export const withoutSecrets = (value: unknown) =>
  JSON.stringify(value, (_, inner) => (isHidden(inner) ? 'hidden' : inner));

/** Like a value of another resource in a preview. */
export const notYet = <T = string>() => output(unknown).apply((value) => value) as unknown as Output<T>;
export const image = 'example.test/weather:1';
export const digest = `example.test/weather@sha256:${'a'.repeat(64)}`;
export const onDev = () => ({ platform: Platform.fromStack('platform/dev'), namespace: 'team1', image });
export const containerOf = ({ inputs }: { inputs: Json }) => inputs.spec.template.spec.containers[0];
