/** Offline, every workload, AgentRuntime and AgentCard is shown, or a line says why it has no effect. */

import assert from 'node:assert/strict';
import test from 'node:test';
import { parse } from 'yaml';
import { cli, defaults, deploymentYaml, inject, platform, podYaml, review, runtimeYaml, stream } from '../run-cli.ts';

const debugPod = (annotations = '{}') =>
  `apiVersion: v1\nkind: Pod\nmetadata: {name: debug, namespace: team1, annotations: ${annotations}}\nspec: {containers: [{name: a, image: a}]}\n`;
const replicaSet = deploymentYaml
  .replace('kind: Deployment', 'kind: ReplicaSet')
  .replace(
    'name: weather-agent,',
    'name: weather-agent-7d9f8c6b5, ownerReferences: [{apiVersion: apps/v1, kind: Deployment, name: weather-agent, uid: d, controller: true}],',
  );
const cardYaml = runtimeYaml.replace('AgentRuntime', 'AgentCard').replace('  type: agent\n', '');
const injected = /Deployment team1\/weather-agent: injected/;

const beside: readonly (readonly [string, readonly string[], kinds: readonly string[], says: RegExp])[] = [
  ['a pod of its own', [debugPod()], ['Pod', 'Deployment'], injected],
  ['a Helm test', [debugPod('{helm.sh/hook: test}')], ['Deployment'], /Pod team1\/debug: left out: only helm test/],
  ['another Helm hook', [debugPod('{helm.sh/hook: "test,pre-install"}')], ['Pod', 'Deployment'], injected],
  ['its ReplicaSet', [replicaSet], ['Deployment'], /ReplicaSet .*: left out: it belongs to Deployment team1\/weather/],
  ['its enrolled pod', [replicaSet, podYaml], ['Pod'], /Deployment team1\/weather-agent: left out: its Pod team1\//],
  ['its pod from before', [podYaml.replace(', rossoctl.io/type: agent', '')], ['Pod', 'Deployment'], injected],
  [
    'a review',
    [JSON.stringify(review(parse(podYaml)))],
    ['AdmissionReview'],
    /Deployment .*: left out: the input has an AdmissionReview/,
  ],
  ['its AgentCard', [cardYaml], ['Deployment'], injected],
];
for (const [what, documents, kinds, says] of beside) {
  test(`a Deployment beside ${what}`, async () => {
    const { code, out, err } = await inject(stream(deploymentYaml, runtimeYaml, ...documents));
    const printed = parse(out) as { kind: string; items?: readonly { kind: string }[] };
    assert.deepEqual([code, (printed.items ?? [printed]).map(({ kind }) => kind)], [0, kinds]);
    assert.match(err, says);
    assert.doesNotMatch(err, /Agent\w+ team1\/weather: warning/);
  });
}

const changed = (from: string, to: string) => deploymentYaml.replace(from, to);
const missing: readonly (readonly [string, workload: string, remedy: string])[] = [
  [
    'renamed',
    changed('name: weather-agent', 'name: dev-weather-agent'),
    'did you mean dev-weather-agent? If Kustomize',
  ],
  ['mistyped', changed('name: weather-agent', 'name: wether-agent'), 'did you mean wether-agent?'],
  [
    'in another namespace',
    changed('team1', 'team2'),
    'there is Deployment team2/weather-agent, but both must be in one',
  ],
  ['of another kind', changed('Deployment', 'DaemonSet'), 'did you mean apps/v1 DaemonSet team1/weather-agent?'],
  ['absent', debugPod(), 'correct the reference, or add the workload'],
];
for (const [what, workload, remedy] of missing) {
  test(`a target that is ${what} is reported for AgentRuntime and AgentCard, by inject and explain`, async () => {
    for (const command of ['inject', 'explain']) {
      const { code, err } = await cli([command, '-f', '-'], stream(workload, runtimeYaml, cardYaml));
      assert.equal(code, 0);
      for (const kind of ['AgentRuntime', 'AgentCard']) {
        const line = `${kind} team1/weather: warning: spec.targetRef: Deployment team1/weather-agent is not in the input; ${remedy}`;
        assert.ok(err.includes(line), err);
      }
    }
  });
}

const asRollout = (text: string) => text.replace('apps/v1', 'argoproj.io/v1alpha1').replace('Deployment', 'Rollout');
const borrower = `apiVersion: argoproj.io/v1alpha1\nkind: Rollout\nmetadata: {name: canary, namespace: team1}\nspec: {workloadRef: {apiVersion: apps/v1, kind: Deployment, name: weather-agent}}\n`;

test('a Rollout and its AgentRuntime are both reported, by inject and explain', async () => {
  const input = stream(asRollout(deploymentYaml), asRollout(runtimeYaml));
  const results = [await inject(input), await cli(['explain', '-f', '-'], input)];
  assert.deepEqual([results[0]?.code, results[1]?.code], [2, 0]);
  for (const { err } of results) {
    assert.match(err, /Rollout team1\/weather-agent: not injected \(TargetUnsupported\)/);
    assert.match(err, /AgentRuntime team1\/weather: warning: spec.targetRef: .* Rollout cannot be a target; supported/);
  }
});

const second = runtimeYaml.replace('name: weather,', 'name: x,');
const idle: readonly (readonly [string, document: string, says: RegExp, exitCode: number])[] = [
  [
    'a Rollout that borrows its template',
    borrower,
    /Rollout team1\/canary: not injected .* get no sidecars, even if/,
    3,
  ],
  ['a Rollout of its own', asRollout(deploymentYaml), /Rollout team1\/weather-agent: not injected/, 0],
  ['an old version', changed('apps/v1', 'extensions/v1beta1'), /not injected .*did you mean apps\/v1 Deployment/, 0],
  ['a second AgentRuntime', second, /AgentRuntime team1\/x: warning: .*AgentRuntime weather has the same target/, 0],
  ['one in kube-system', second.replace('team1', 'kube-system'), /kube-system\/x: warning: metadata.namespace/, 0],
  ['a mistyped AgentCard', `${cardYaml}  syncperiod: 1m\n`, /AgentCard team1\/weather: warning: spec.syncperiod/, 0],
  ['an AgentCard that is too eager', `${cardYaml}  syncPeriod: 1s\n`, /warning: spec.syncPeriod: 1s is too short/, 0],
  ['defaults labelled True', defaults('{}').replace('"true"', '"True"'), /team1\/defaults: warning: it is not read/, 0],
  ['a misplaced platform layer', platform('{}').replace('rossoctl-system', 'x'), /warning: it is read only in/, 0],
];
for (const [what, document, says, exitCode] of idle) {
  test(`beside an enrolled Deployment, ${what} is reported`, async () => {
    const { code, err } = await inject(stream(deploymentYaml, runtimeYaml, document), '--exit-code');
    assert.match(err, says);
    assert.equal(code, exitCode);
  });
}

test('of a key that is set twice the last counts, and a warning names it', async () => {
  const { code, out, err } = await inject(stream(runtimeYaml, changed('replicas: 2', 'replicas: 7\n  replicas: 2')));
  assert.deepEqual([code, out], [0, (await inject(stream(runtimeYaml, deploymentYaml))).out]);
  assert.match(err, /^standard input, line 13: warning: Deployment team1\/weather-agent: spec.replicas is set twice/);
});

test('many objects that concern no pod are counted in one line, and named by --explain', async () => {
  const others = ['Service', 'Service', 'Service', 'Secret'].map(
    (kind, at) => `apiVersion: v1\nkind: ${kind}\nmetadata: {name: n${at}}\n`,
  );
  const input = stream(deploymentYaml, runtimeYaml, ...others, borrower);
  assert.match(
    (await inject(input)).err,
    /^4 objects play no part .*: Service \(3\), Secret; .*\nRollout team1\/canary/,
  );
  assert.equal((await inject(input, '--explain')).err.match(/is skipped/g)?.length, 4);
});

test('an AgentRuntime that declares an exemption from Pod Security is injected in a restricted namespace', async () => {
  const namespace = `apiVersion: v1\nkind: Namespace\nmetadata: {name: team1, labels: {pod-security.kubernetes.io/enforce: restricted}}\n`;
  const annotation = 'rossoctl.io/pod-security-exempt: "true"';
  const exempt = runtimeYaml.replace('name: weather,', `name: weather, annotations: {${annotation}},`);
  assert.ok((await inject(stream(namespace, deploymentYaml, runtimeYaml))).err.includes(annotation));
  assert.match((await inject(stream(namespace, deploymentYaml, exempt))).err, injected);
});
