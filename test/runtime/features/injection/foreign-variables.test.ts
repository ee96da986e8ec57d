/** Neither the name of a Service nor a variable of the user changes what an injected container reads. */

import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import path from 'node:path';
import test from 'node:test';
import type { Container, Pod } from '../../../../runtime/api/kubernetes.ts';
import { authBridgeData } from '../../../../runtime/config/injection/sidecar-variables.ts';
import { mergeLayers } from '../../../../runtime/config/merge.ts';
import { captureSettings } from '../../../../runtime/sidecar/capture/capture-settings.ts';
import type { Environment } from '../../../../runtime/sidecar/environment.ts';
import { helperSettings, proxySettings, registrationSettings } from '../../../../runtime/sidecar/settings.ts';
import { bundle } from '../../../../scripts/bundle.ts';
import { tempDir } from '../../process/fixtures.ts';
import { agentPod, allContainers, containerOf, injectedPod, judged, layers, type SnapshotParts } from './fixtures.ts';
import { changed, envWith, envWithout, ourNames } from './injected-pods.ts';

/** Every form of variable that the kubelet makes for a Service. */
const linkName = /^[A-Z0-9_]+_(?:SERVICE_HOST|SERVICE_PORT_\w+|PORT|PORT_\d+_(?:TCP|UDP|SCTP)(?:_PROTO|_ADDR)?)$/;

const roles: Readonly<Record<string, (env: Environment) => unknown>> = {
  'proxy-init': captureSettings,
  'envoy-proxy': proxySettings,
  'spiffe-helper': helperSettings,
  'client-registration': registrationSettings,
};

const explicit = { authBridge: { mode: 'proxy-sidecar' } } as const;
const situations: readonly SnapshotParts[] = [
  {},
  { config: explicit },
  { config: explicit, pod: agentPod({ container: { ports: [] } }) },
  { config: { clientRegistration: { mode: 'sidecar' } } },
  { gates: { envoyProxy: false } },
  { gates: { perWorkloadConfigResolution: true }, csiDriver: false },
];

const ours = (pod: Pod) => allContainers(pod).filter(({ name }) => ourNames.includes(name));
const injected = situations.flatMap((parts) => ours(injectedPod(parts)));
const configMap = authBridgeData(mergeLayers(layers()));

/** What the container sets itself. An optional reference to a missing key sets nothing, and so hides no Service's variable. */
function ownVariables({ env = [] }: Container): Environment {
  return Object.fromEntries(
    env.flatMap(({ name, value = '', valueFrom }) => {
      const key = valueFrom?.configMapKeyRef?.key;
      const text = key === undefined ? (valueFrom === undefined ? value : 'field') : configMap[key];
      return text === undefined ? [] : [[name, text]];
    }),
  );
}

/** The names that the container's role looks up. */
function readBy(container: Container): readonly string[] {
  const names = new Set<string>();
  const get = (env: Environment, name: string) => (names.add(name), env[name]);
  roles[container.name]?.(new Proxy(ownVariables(container), { get }));
  return [...names];
}

test('each container sets all that it reads and that a Service could set, so older images are safe too', () => {
  assert.deepEqual(new Set(injected.map(({ name }) => name)), new Set(ourNames));
  for (const container of injected) {
    const unset = readBy(container).filter((name) => linkName.test(name) && !(name in ownVariables(container)));
    assert.deepEqual(unset, [], container.name);
  }
});

test('no other such name occurs in the program with its libraries, or among the variables of Node', async (t) => {
  const { file } = await bundle('runtime/sidecar/main.ts', path.join(tempDir(t), 'sidecar.mjs'));
  const nodeVariables = execFileSync(process.execPath, ['--help'], { encoding: 'utf8' }).split(
    'Environment variables:',
  )[1];
  assert.match(nodeVariables ?? '', /NODE_EXTRA_CA_CERTS/);
  // A variable is named in quotes, or as a member of the environment.
  const inProgram = readFileSync(file, 'utf8').match(/(?<=["'`]|env\??\.)[A-Z][A-Z0-9_]+\b/g) ?? [];
  const names = [...inProgram, ...(nodeVariables?.match(/\b[A-Z][A-Z0-9_]+\b/g) ?? [])];
  assert.ok(names.includes('OTEL_EXPORTER_OTLP_HEADERS') && names.includes('GRPC_TRACE'), 'the libraries are searched');
  const isLink = (name: string) => linkName.test(name);
  assert.deepEqual(new Set(names.filter(isLink)), new Set(injected.flatMap(readBy).filter(isLink)));
});

test("a pod from an older template is admitted, and its sidecar ignores a Service's variable", () => {
  const older = changed('envoy-proxy', envWithout('APPLICATION_PORT'));
  assert.equal(judged({ pod: older }).decision.kind, 'allow');
  const env = ownVariables(containerOf(older, 'envoy-proxy'));
  assert.deepEqual(proxySettings({ ...env, APPLICATION_PORT: 'tcp://10.96.0.7:80' }), proxySettings(env));
  assert.equal(judged({ pod: changed('envoy-proxy', envWith('APPLICATION_PORT', '22')) }).decision.kind, 'deny');
});

test('an empty variable is still ours after the API server has dropped its value', () => {
  const stored = changed('envoy-proxy', ({ env = [] }: Container) => ({
    env: env.map((each) => (each.value === '' ? { name: each.name } : each)),
  }));
  assert.equal(judged({ pod: stored }).decision.kind, 'allow');
});

test("the user's variables do not reach an injected container", () => {
  const env = [...new Set(injected.flatMap(readBy)), 'NODE_OPTIONS'].map((name) => ({ name, value: 'of-the-user' }));
  for (const parts of situations) {
    const plain = parts.pod ?? agentPod();
    const containers = plain.spec.containers.map((each) => ({ ...each, env, envFrom: [{ secretRef: { name: 'a' } }] }));
    const pod = { ...plain, spec: { ...plain.spec, containers } };
    assert.deepEqual(ours(injectedPod({ ...parts, pod })), ours(injectedPod(parts)));
  }
});

test('no text of the user is expanded in an injected container', () => {
  const container = { readinessProbe: { httpGet: { path: '/$(APPLICATION_SERVICE_HOST)', port: 8080 } } };
  const text = JSON.stringify(ours(injectedPod({ pod: agentPod({ container }) })));
  assert.match(text, /APPLICATION_SERVICE_HOST/);
  assert.doesNotMatch(text.replaceAll('$$', ''), /\$\(/);
});
