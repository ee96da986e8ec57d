/** `rossoctl inject`: subjects and state, output and exit codes, and what is refused with which words. */

import assert from 'node:assert/strict';
import test from 'node:test';
import jsonpatch from 'fast-json-patch';
import { parse } from 'yaml';
import type { Container, Pod } from '../../../runtime/api/kubernetes.ts';
import { weatherRuntime } from '../features/injection/fixtures.ts';
import {
  configMap,
  defaults,
  deploymentYaml,
  gates,
  inject,
  platform,
  podYaml,
  review,
  runtimeYaml,
  stream,
} from './run-cli.ts';

const pod = parse(podYaml) as Pod;
const names = (containers: readonly Container[] = []) => containers.map(({ name }) => name);

interface Response {
  readonly response: {
    readonly uid: string;
    readonly allowed: boolean;
    readonly patch?: string;
    readonly warnings?: readonly string[];
    readonly status?: { readonly message: string };
  };
}

test('a Pod: the mutated Pod and nothing else on standard output, one line on standard error', async () => {
  const { code, out, err } = await inject(stream(runtimeYaml, podYaml));
  assert.equal(code, 0);
  const injected = parse(out) as Pod;
  assert.deepEqual(names(injected.spec.initContainers), ['proxy-init', 'envoy-proxy']);
  assert.deepEqual(injected.spec.containers, pod.spec.containers);
  assert.equal(err.trim().split('\n').length, 1);
  assert.match(err, /Pod team1\/weather-agent-7d9f8c6b5-\*: injected \(Injected\)/);
});

test('an AdmissionReview: its response; the patch applies, and its result needs none', async () => {
  const { namespace: _, ...metadata } = pod.metadata;
  const bare = { ...pod, metadata };
  const { code, out } = await inject(stream(runtimeYaml, JSON.stringify(review(bare))));
  assert.equal(code, 0);
  const { response } = parse(out) as Response;
  assert.deepEqual([response.uid, response.allowed], ['r-1', true]);
  const operations = JSON.parse(Buffer.from(response.patch ?? '', 'base64').toString()) as never;
  const p1 = jsonpatch.applyPatch(structuredClone(bare), operations, true).newDocument as Pod;
  assert.deepEqual(names(p1.spec.initContainers), ['proxy-init', 'envoy-proxy']);
  const again = parse((await inject(stream(runtimeYaml, JSON.stringify(review(p1))))).out) as Response;
  assert.deepEqual([again.response.allowed, again.response.patch], [true, undefined]);
});

test('a denied AdmissionReview is answered, exit code 1', async () => {
  const { code, out, err } = await inject(
    stream(runtimeYaml, gates('globalEnabled: "false"\n'), JSON.stringify(review(pod))),
  );
  assert.equal(code, 1);
  const { response } = parse(out) as Response;
  assert.equal(response.allowed, false);
  assert.match(response.status?.message ?? '', /rossoctl-feature-gates.*globalEnabled/);
  assert.match(err, /denied \(ConfigInvalid\)/);
});

test('a review of another kind than Pod is allowed; a malformed review is unreadable input', async () => {
  const other = await inject(
    JSON.stringify(review(pod, { kind: { group: 'apps', version: 'v1', kind: 'Deployment' } })),
  );
  assert.equal((JSON.parse(other.out) as Response).response.allowed, true);
  assert.equal(other.code, 0);
  const broken = await inject('{"apiVersion":"admission.k8s.io/v1","kind":"AdmissionReview"}');
  assert.equal(broken.code, 2);
  assert.match(broken.err, /document 1 \(line 1\): the AdmissionReview has no request/);
});

test('a review whose object has neither name nor generateName', async () => {
  const object = { ...pod, metadata: { labels: pod.metadata.labels } };
  const { code, out, err } = await inject(stream(runtimeYaml, JSON.stringify(review(object))));
  assert.equal(code, 0);
  assert.match((parse(out) as Response).response.warnings?.join() ?? '', /no AgentRuntime/);
  assert.match(err, /team1\/\(no name\): not injected \(NoAgentRuntime\)/);
});

test('a Deployment alone is enrolled and its template injected; what it had stays', async () => {
  const { code, out } = await inject(stream(deploymentYaml, runtimeYaml));
  assert.equal(code, 0);
  const { metadata, spec } = parse(out) as { metadata: Pod['metadata']; spec: { replicas: number; template: Pod } };
  assert.deepEqual(metadata.labels, {
    'rossoctl.io/type': 'agent',
    'app.kubernetes.io/managed-by': 'rossoctl-operator',
  });
  assert.equal(spec.replicas, 2);
  assert.deepEqual(Object.keys(spec.template.metadata), ['labels', 'annotations']);
  assert.equal(spec.template.metadata.labels?.['rossoctl.io/type'], 'agent');
  assert.match(spec.template.metadata.annotations?.['rossoctl.io/config-hash'] ?? '', /^[0-9a-f]{64}$/);
  assert.deepEqual(names(spec.template.spec.initContainers), ['proxy-init', 'envoy-proxy']);
});

test('another tool’s managed-by label is kept', async () => {
  const helm = deploymentYaml.replace(
    'namespace: team1',
    'namespace: team1, labels: {app.kubernetes.io/managed-by: Helm}',
  );
  const { out } = await inject(stream(helm, runtimeYaml));
  assert.equal((parse(out) as Pod).metadata.labels?.['app.kubernetes.io/managed-by'], 'Helm');
});

test('a workload that no AgentRuntime targets is printed unchanged, with the reason', async () => {
  const { code, out, err } = await inject(deploymentYaml);
  assert.equal(code, 0);
  assert.deepEqual(parse(out), parse(deploymentYaml));
  assert.match(err, /no AgentRuntime among the documents targets Deployment team1\/weather-agent/);
});

const templated = (apiVersion: string, kind: string, spec: object) =>
  JSON.stringify({ apiVersion, kind, metadata: { name: 'weather-agent', namespace: 'team1' }, spec });
const runtimeFor = (apiVersion: string, kind: string) =>
  JSON.stringify(weatherRuntime({ targetRef: { apiVersion, kind, name: 'weather-agent' } }));
const template = (parse(deploymentYaml) as { spec: { template: object } }).spec.template;
const kinds: readonly (readonly [string, string, object])[] = [
  ['apps/v1', 'StatefulSet', { template }],
  ['apps/v1', 'DaemonSet', { template }],
  ['batch/v1', 'Job', { suspend: true, template }],
  ['batch/v1', 'CronJob', { schedule: '* * * * *', jobTemplate: { spec: { template } } }],
];
for (const [apiVersion, kind, spec] of kinds) {
  test(`a ${kind} is enrolled and injected`, async () => {
    const runtime = runtimeFor(apiVersion, kind);
    const { code, out, err } = await inject(`${templated(apiVersion, kind, spec)}\n${runtime}`);
    assert.equal(code, 0, err);
    assert.match(out, /"envoy-proxy"/);
    assert.match(err, new RegExp(`${kind} team1/weather-agent: injected`));
  });
}

test('a Job that runs already cannot be labelled: unchanged, with what to do; one that is yet to be created can', async () => {
  const runtime = runtimeFor('batch/v1', 'Job');
  const job = templated('batch/v1', 'Job', { template });
  const there = job.replace('"name":"weather-agent"', '"name":"weather-agent","uid":"u"');
  const { code, err } = await inject(`${there}${runtime}`);
  assert.equal(code, 0);
  assert.match(err, /TargetImmutable.*delete it and create it anew/);
  assert.match((await inject(`${job}${runtime}`)).err, /Job team1\/weather-agent: injected/);
});

test('a ReplicaSet among the documents names its Deployment', async () => {
  const owner = '{apiVersion: apps/v1, kind: Deployment, name: weather, uid: d, controller: true}';
  const replicaSet = `apiVersion: apps/v1\nkind: ReplicaSet\nmetadata: {name: weather-agent-7d9f8c6b5, namespace: team1, ownerReferences: [${owner}]}\n`;
  const forWeather = runtimeYaml.replace('name: weather-agent}', 'name: weather}');
  assert.match((await inject(stream(podYaml, replicaSet, forWeather))).err, /: injected/);
  assert.match(
    (await inject(stream(podYaml, replicaSet, runtimeYaml))).err,
    /NoAgentRuntime.*Deployment team1\/weather:/,
  );
});

test('several subjects: a List; one denied makes the exit code 1 and leaves the others', async () => {
  const host = podYaml.replace('spec:\n', 'spec:\n  hostNetwork: true\n');
  const both = await inject(stream(runtimeYaml, podYaml, podYaml));
  const list = parse(both.out) as { kind: string; apiVersion: string; items: readonly Pod[] };
  assert.deepEqual([both.code, list.apiVersion, list.kind, list.items.length], [0, 'v1', 'List', 2]);
  const one = await inject(stream(runtimeYaml, podYaml, host));
  assert.equal(one.code, 1);
  assert.equal((parse(one.out) as { items: readonly Pod[] }).items.length, 1);
  assert.match(one.err, /denied \(HostNetworkConflict\).*proxy-sidecar/);
});

test('layers: namespace over platform, AgentRuntime over both, each value with its origin', async () => {
  const documents = [
    platform('trace: {endpoint: "p:1", protocol: http}\nmtls: {mode: disabled}\n'),
    defaults('trace: {endpoint: "n:1"}\n'),
    gates('perWorkloadConfigResolution: true\n'),
  ];
  const runtime = `${runtimeYaml}  mtlsMode: permissive\n`;
  const { code, out, err } = await inject(stream(runtime, podYaml, ...documents), '--explain');
  assert.equal(code, 0);
  assert.match(out, /value: http:\/\/n:1/);
  assert.match(err, /value trace.endpoint = "n:1".*team1\/defaults/);
  assert.match(err, /value trace.protocol = "http".*rossoctl-platform-config/);
  assert.match(err, /value mtls.mode = "permissive".*AgentRuntime team1\/weather/);
  assert.match(err, /step AgentRuntime: passed/);
  assert.match(err, /container spiffe-helper: no: /);
});

test('an invalid ConfigMap denies with its name, key, line and path', async () => {
  const { code, out, err } = await inject(
    stream(runtimeYaml, podYaml, defaults('mtls:\n  mode: strict\ntrce:\n  endpoint: x\n')),
  );
  assert.deepEqual([code, out], [1, '']);
  assert.match(err, /ConfigMap team1\/defaults, key config.yaml: line 3: trce: unknown key; did you mean trace/);
});

test('Namespace labels count; --operator-namespace moves the platform ConfigMaps', async () => {
  const namespace =
    'apiVersion: v1\nkind: Namespace\nmetadata: {name: team1, labels: {pod-security.kubernetes.io/enforce: restricted}}\n';
  const { code, err } = await inject(stream(namespace, runtimeYaml, podYaml));
  assert.equal(code, 1);
  assert.match(err, /PodSecurityConflict/);
  const off = configMap('ops', 'rossoctl-feature-gates', { 'feature-gates.yaml': 'globalEnabled: false\n' });
  assert.match((await inject(stream(runtimeYaml, podYaml, off), '--operator-namespace', 'ops')).err, /InjectionOff/);
});

test('the cluster as the flags describe it', async () => {
  const asking = configMap('rossoctl-system', 'rossoctl-feature-gates', {
    'feature-gates.yaml': 'spiffeHelper: true\n',
  });
  const without = await inject(stream(runtimeYaml, podYaml, asking), '--no-csi-driver');
  assert.match(without.err, /warning: SpiffeUnavailable: the pod runs without a SPIFFE identity/);
  assert.equal(without.code, 0);
  const old = parse((await inject(stream(runtimeYaml, podYaml), '--server-version', '1.28')).out) as Pod;
  assert.deepEqual(names(old.spec.containers), ['agent', 'envoy-proxy']);
});

test('-n places documents that state no namespace', async () => {
  const bare = (text: string) => text.replace(', namespace: team1', '').replace('  namespace: team1\n', '');
  const { err, out } = await inject(stream(bare(runtimeYaml), bare(podYaml)), '-n', 'team9');
  assert.match(err, /Pod team9\/weather.*: injected/);
  assert.equal((parse(out) as Pod).metadata.namespace, undefined);
});

test('for each combination of gates, the command prints its own output unchanged', async () => {
  for (const bits of [0, 1, 2, 3, 4, 5, 6, 7]) {
    const on = (bit: number) => (bits & bit) > 0;
    const text = `envoyProxy: ${on(1)}\nspiffeHelper: ${on(2)}\nclientRegistration: ${on(4)}\n`;
    const first = await inject(stream(runtimeYaml, podYaml, gates(text)));
    assert.equal(first.code, 0, first.err);
    assert.equal(first.err.includes('(Injected)'), bits % 4 > 0, text);
    const second = await inject(stream(runtimeYaml, first.out, gates(text)));
    assert.equal(second.out, first.out);
  }
});

test('clientRegistration is a gate and a section of the configuration, each in its own ConfigMap', async () => {
  const given = [gates('clientRegistration: true\n'), platform('clientRegistration: {mode: sidecar}\n')];
  assert.match((await inject(stream(runtimeYaml, podYaml, ...given))).err, /envoy-proxy, client-registration/);
  assert.equal((await inject(stream(runtimeYaml, podYaml, platform('clientRegistration: true\n')))).code, 1);
  assert.equal((await inject(stream(runtimeYaml, podYaml, gates('clientRegistration: {mode: sidecar}\n')))).code, 1);
});
