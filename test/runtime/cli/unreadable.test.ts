/** `rossoctl inject` on input that cannot be read or that the API server would reject: exit code 2 and one sentence. */

import assert from 'node:assert/strict';
import test from 'node:test';
import { assertUsageError, cli, deploymentYaml, inject, podYaml, runtimeYaml, stream } from './run-cli.ts';
import { scratch } from './scratch.ts';

const podWith = (rest: string) => `apiVersion: v1\nkind: Pod\n${rest}\n`;

const unreadable: readonly (readonly [string, string, RegExp])[] = [
  ['nothing', '', /no documents/],
  ['comments alone', '# nothing\n---\n', /no documents/],
  ['only state', runtimeYaml, /nothing to inject/],
  ['broken YAML', stream(runtimeYaml, 'kind: Pod\n  a: 1\n'), /standard input, document 2, line 8: /],
  ['broken JSON', '{"kind": "Pod",', /document 1: it ends too early \(line 1, column 16\)/],
  ['two objects without ---', deploymentYaml + runtimeYaml, /line 13: kind is set twice; put a line with ---/],
  ['a kind in another case', 'apiVersion: v1\nkind: Configmap\n', /no v1 Configmap; did you mean v1 ConfigMap/],
  ['a version in another case', 'apiVersion: V1\nkind: ConfigMap\n', /no V1 ConfigMap; did you mean v1 ConfigMap/],
  ['a scalar', 'just text\n', /not a Kubernetes object: it is the string/],
  ['a list of things', '[1, 2]', /it is a list/],
  ['no kind', 'apiVersion: v1\n', /kind is missing/],
  ['no metadata', podWith('spec: {}'), /Pod: metadata is missing/],
  ['a Pod without containers', podWith('metadata: {name: p}\nspec: {}'), /spec.containers is missing/],
  ['a label that is not a string', podWith('metadata: {name: p, labels: {a: true}}'), /metadata.labels\["a"\].*quotes/],
  [
    'env that is no text',
    podYaml.replace('ports:', 'env: [{name: A, value: 1}], ports:'),
    /env\[0\].value must be a string, not the number 1; put it in quotes/,
  ],
  [
    'a Deployment without template',
    'apiVersion: apps/v1\nkind: Deployment\nmetadata: {name: d}\nspec: {}\n',
    /spec.template is missing/,
  ],
  [
    'an AgentRuntime without type',
    stream(podYaml, runtimeYaml.replace('  type: agent\n', '')),
    /AgentRuntime team1\/weather: spec.type is missing/,
  ],
  [
    'an AgentRuntime with a wrong value',
    stream(podYaml, `${runtimeYaml}  mtlsMode: always\n`),
    /spec.mtlsMode: "always" is not allowed; must be one of disabled, permissive, strict/,
  ],
  [
    'an AgentRuntime with an unknown field',
    stream(podYaml, `${runtimeYaml}  mtlsmode: strict\n`),
    /spec.mtlsmode: unknown key; did you mean mtlsMode/,
  ],
  ['metadata that is text', podWith('metadata: x'), /metadata must be a map/],
  ['a kind that is a number', 'apiVersion: v1\nkind: 5\n', /kind must be text, not 5/],
  ['a list whose items are text', 'apiVersion: v1\nkind: List\nitems: x\n', /List: items must be a list, not "x"/],
  [
    'a target name with a bad character',
    runtimeYaml.replace('weather-agent', 'Weather_Agent'),
    /targetRef\.name: "Weather_Agent" is not allowed; must be text: Name of the workload, .*, for example weather/,
  ],
  ['broken flow YAML', '{apiVersion: v1, kind: Pod', /document 1, line 1: Flow map must end with a }/],
];
for (const [what, text, message] of unreadable) {
  test(`unreadable input, exit code 2: ${what}`, async () => {
    assertUsageError(await inject(text), message);
  });
}

const own = 'agent.rossoctl.dev/v1alpha1';
const mistakes: readonly (readonly [from: string, to: string, message: string])[] = [
  ['kind: AgentRuntime', 'kind: Agentruntime', `there is no ${own} Agentruntime; did you mean ${own} AgentRuntime?`],
  ['v1alpha1', 'v1', `there is no agent.rossoctl.dev/v1 AgentRuntime; did you mean ${own} AgentRuntime?`],
  [
    'agent.rossoctl',
    'agent.rosoctl',
    `there is no agent.rosoctl.dev/v1alpha1 AgentRuntime; did you mean ${own} AgentRuntime?`,
  ],
  ['kind: AgentRuntime', 'kind: Policy', `there is no ${own} Policy; there are AgentRuntime and AgentCard of ${own}`],
];
for (const [from, to, message] of mistakes) {
  test(`exit code 2: ${to}`, async () => {
    const result = await inject(stream(deploymentYaml, runtimeYaml.replace(from, to)));
    assertUsageError(result, `standard input, document 2 (line 13): ${message}`);
  });
}

const { file } = scratch();

const pod = '{"apiVersion":"v1","kind":"Pod","metadata":{"name":"p"},"spec":{"containers":[{"name":"c"}]}}';
const withMember = (member: string) => pod.replace('"spec"', `\n  ${member},\n"spec"`);

const refused: readonly (readonly [what: string, text: string, words: RegExp])[] = [
  [
    'a member twice',
    withMember('"a": 1,\n  "a": 2'),
    /document 1: the member "a" occurs twice in one object \(line 3, column 3\)/,
  ],
  [
    'a member twice in a later document',
    `${pod}\n---\n${pod}\n ${withMember('"kind": "Pod"')}`,
    /document 3: the member "kind" occurs twice in one object \(line 5, column 3\)/,
  ],
  ['a number beyond a double', withMember('"a": 1E400'), /document 1: a number is out of range \(line 2, column 8\)/],
  ['a whole number beyond a double', withMember(`"a": 1${'0'.repeat(400)}`), /document 1: a number is out of range/],
  [
    'nesting without end',
    `{"a": ${'['.repeat(300)}${']'.repeat(300)}}`,
    /document 1: it is nested deeper than 256 levels \(line 1, column 262\)/,
  ],
  ['text behind the document', `${pod} x`, /document 2: "x" is unexpected \(line 1, column 95\)/],
  ['a bracket behind the document', `${pod}\n]`, /document 2: "\]" is unexpected \(line 2, column 1\)/],
  ['a comma between documents', `${pod},\n${pod}`, /document 2: "," is unexpected \(line 1, column 94\)/],
  ['a document that ends too early', '{"kind": "Pod",\n', /document 1: it ends too early \(line 2, column 1\)/],
  ['a missing colon', '{"kind" "Pod"}', /document 1: "\\"" is unexpected \(line 1, column 9\)/],
  ['a list that ends too early', '[{"kind": "Pod"}', /document 1: it ends too early/],
];
for (const [what, text, words] of refused) {
  test(`exit 2: ${what}`, async () => {
    assertUsageError(await inject(text), new RegExp(`^rossoctl: standard input, ${words.source}`));
  });
}

test('explain reads as strictly', async () => {
  assertUsageError(await cli(['explain', '-f', '-'], withMember('"a": 1, "a": 2')), /the member "a" occurs twice/);
});

test('flow-style YAML is not reported as bad JSON; a .json file must be JSON', async () => {
  const flow = pod.replace('"v1"', 'v1').replace('}]}}', '},]}}');
  assert.equal((await inject(flow)).code, 0);
  assertUsageError(
    await cli(['inject', '-f', file('pod.json', flow)]),
    /pod\.json, document 1: "v" is unexpected \(line 1, column 15\)/,
  );
});

for (const number of ['.inf', '-.inf', '.nan']) {
  test(`YAML: ${number} is not a number that Kubernetes accepts`, async () => {
    assertUsageError(
      await inject(`apiVersion: v1\nkind: Pod\nmetadata: {name: p}\nspec: {a: [${number}]}\n`),
      /document 1, line 4: Pod p: spec\.a\[0\] is -?\.(inf|nan), which is not a valid number in JSON; put it in quotes/,
    );
  });
}
