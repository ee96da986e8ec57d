/** Edge cases of real manifests: meshes, unusual characters, hand-written owner references. */

import assert from 'node:assert/strict';
import test from 'node:test';
import { parse } from 'yaml';
import type { Pod } from '../../../runtime/api/kubernetes.ts';
import { unicodeEscape } from '../../../runtime/encoding/plain-text.ts';
import { containerOf, envOf } from '../features/injection/fixtures.ts';
import { deploymentYaml, inject, podYaml, runtimeYaml, stream } from './run-cli.ts';

const withContainers = (containers: string) =>
  podYaml.replace(/ {2}containers:\n[\s\S]*$/, `  containers:\n${containers}`);
const agent = '  - {name: agent, image: "example.test/weather:1", ports: [{containerPort: 8080}]}\n';

test('a pod with Istio’s sidecar is injected, with a warning that names the shared user', async () => {
  const istio = '  - {name: istio-proxy, image: istio, securityContext: {runAsUser: 1337}}\n';
  const { code, err } = await inject(stream(withContainers(agent + istio), runtimeYaml));
  assert.equal(code, 0, err);
  assert.match(err, /warning: container istio-proxy runs as user 1337 like the proxy/);
});

test('any other container with the proxy’s user is denied, and both remedies are named', async () => {
  const own = agent.replace('ports:', 'securityContext: {runAsUser: 1337}, ports:');
  const { code, err } = await inject(stream(withContainers(own), runtimeYaml));
  assert.equal(code, 1);
  assert.match(err, /ProxyUidTaken.*another runAsUser, or another proxy\.uid/);
});

for (const char of ['\u0007', '\u007f', '\u0085', '\u009f', '\u2028', '\u2029', '\ufeff', '\ufffe', '\uffff']) {
  const shown = unicodeEscape(char);
  test(`an annotation with ${shown} survives YAML output, escaped`, async () => {
    const value = `a${char}b: c`;
    const pod = podYaml.replace('metadata:', `metadata:\n  annotations: {note: "a${shown}b: c"}`);
    const { code, out, err } = await inject(stream(pod, runtimeYaml));
    assert.equal(code, 0, err);
    assert.ok(!out.includes(char), 'the raw character is in the output');
    assert.equal((parse(out) as Pod).metadata.annotations?.['note'], value);
  });
}

test('a PORT made of another variable is a port in use', async () => {
  const own = agent.replace('ports:', 'env: [{name: X, value: "15123"}, {name: PORT, value: "$(X)"}], ports:');
  const { code, out } = await inject(stream(withContainers(own), runtimeYaml));
  assert.equal(code, 0);
  assert.notEqual(envOf(containerOf(parse(out) as Pod, 'envoy-proxy'))['OUTBOUND_PORT'], '15123');
});

test('a sole owner reference without controller: true counts as the owner', async () => {
  const pod = podYaml
    .replace(/ {2}generateName: .*\n/, '  name: weather-0\n')
    .replace(
      / {2}- \{apiVersion: apps\/v1, kind: ReplicaSet.*\n/,
      '  - {apiVersion: apps/v1, kind: Deployment, name: weather-agent, uid: u1}\n',
    );
  const { err } = await inject(stream(pod, runtimeYaml));
  assert.match(err, /injected \(Injected\)/);
});

test('an injected pod whose AgentRuntime is gone is left alone, without a false warning', async () => {
  const { out } = await inject(stream(podYaml, runtimeYaml));
  const { code, err } = await inject(out);
  assert.equal(code, 0);
  assert.match(err, /AlreadyInjected/);
  assert.doesNotMatch(err, /warning/);
});

test('a Pod Security level that Kubernetes does not know counts as restricted', async () => {
  const namespace =
    'apiVersion: v1\nkind: Namespace\nmetadata: {name: team1, labels: {pod-security.kubernetes.io/enforce: Restricted}}\n';
  const { code, err } = await inject(stream(podYaml, runtimeYaml, namespace));
  assert.equal(code, 1);
  assert.match(err, /PodSecurityConflict/);
});

test('inject --exit-code distinguishes uninjected objects from injected ones', async () => {
  const codes = async (text: string) => [(await inject(text)).code, (await inject(text, '--exit-code')).code];
  assert.deepEqual(await codes(stream(runtimeYaml, deploymentYaml)), [0, 0]);
  assert.deepEqual(await codes(deploymentYaml), [0, 3]);
  const injected = (await inject(stream(runtimeYaml, podYaml))).out;
  assert.deepEqual(await codes(stream(runtimeYaml, injected)), [0, 0]);
  assert.deepEqual(
    await codes(stream(runtimeYaml, podYaml.replace('spec:\n', 'spec:\n  hostNetwork: true\n'))),
    [1, 1],
  );
});
