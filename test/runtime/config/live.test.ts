import assert from 'node:assert/strict';
import { test } from 'node:test';
import { AgentRuntimeSpec } from '../../../runtime/api/agent-runtime.ts';
import { sidecarLevel } from '../../../runtime/api/sidecar-stream.ts';
import { fieldOf } from '../../../runtime/config/agent-runtime-layer.ts';
import { followsAnnotation, parseFollows, shapeOf } from '../../../runtime/config/injection/follows.ts';
import { variableTable } from '../../../runtime/config/injection/sidecar-variables.ts';
import { effectOf, needsNewPod } from '../../../runtime/config/live.ts';
import { gateDefaults } from '../../../runtime/config/schema/feature-gates.ts';
import { sectionsNotAffectingPods } from '../../../runtime/config/schema/platform.ts';
import { layers } from './layer-values.ts';
import { schemaLeaves, setting } from './schema-leaves.ts';

const paths = schemaLeaves().map(({ path }) => path);

function fieldsOf({ properties }: { readonly properties?: object }, path: string): readonly string[] {
  if (properties === undefined) return [path];
  return Object.entries(properties).flatMap(([key, below]) => fieldsOf(below, `${path}.${key}`));
}

test('every setting, gate and field of an AgentRuntime says when it takes effect', () => {
  const overriding = paths.map(fieldOf);
  const own = fieldsOf(AgentRuntimeSpec, 'spec').filter((field) => !overriding.includes(field));
  const all = [...paths, ...Object.keys(gateDefaults).map((name) => `featureGates.${name}`), ...own];
  assert.deepEqual(
    all.filter((path) => effectOf(path) === undefined),
    [],
  );
  assert.equal(effectOf('identity.unknown'), undefined);
  assert.equal(needsNewPod('identity.unknown', sidecarLevel), true);
});

test('the settings that concern no pod are those that are in no hash', () => {
  assert.deepEqual(
    paths.filter((path) => effectOf(path)?.when === 'no pod'),
    paths.filter((path) => sectionsNotAffectingPods.some((section) => path.startsWith(`${section}.`))),
  );
});

test('each row of the table of variables names real settings, and rows that share a setting agree on its effect', () => {
  for (const { name, path, otherPaths = [], since, isOfClient = false } of variableTable) {
    assert.ok((since ?? 1) <= sidecarLevel, name);
    for (const each of [path, ...otherPaths]) {
      assert.ok(paths.includes(each), `${name}: ${each}`);
      assert.deepEqual(
        effectOf(each),
        since === undefined ? { when: 'new pod' } : { when: 'live', since, isOfClient },
        name,
      );
    }
  }
});

test('the shape changes with each setting that needs a new pod, and with no other', () => {
  const plain = shapeOf(layers([]), 'agent', sidecarLevel);
  const changing = schemaLeaves().filter(
    ({ path, other }) => shapeOf(layers([setting(path, other)]), 'agent', sidecarLevel) !== plain,
  );
  assert.deepEqual(
    changing.map(({ path }) => path),
    paths.filter((path) => effectOf(path)?.when === 'new pod'),
  );
  const gatesOf = (type: 'agent' | 'tool') =>
    Object.keys(gateDefaults).filter((name) => shapeOf(layers([], { [name]: true }), type, 1) !== plain);
  assert.deepEqual(gatesOf('agent'), ['globalEnabled', 'envoyProxy', 'spiffeHelper', 'clientRegistration']);
  assert.deepEqual(gatesOf('tool'), [...gatesOf('agent'), 'injectTools']);
});

test('the shape of level 1 stays as running pods have it', () => {
  const given = layers([{ proxy: { uid: 1400, plainTcp: 'refuse' } }], { spiffeHelper: false });
  assert.equal(shapeOf(given, 'agent', 1), 'c2dc2fcf30878a48');
});

test('the annotation is read as it was written, also with the parts of a later release', () => {
  const follows = { level: 12, shape: '0123456789abcdef' };
  assert.deepEqual(parseFollows(followsAnnotation(follows)), follows);
  assert.deepEqual(parseFollows('12.0123456789abcdef.more'), follows);
  for (const text of [undefined, '', '1', '0.0123456789abcdef', '1.0123456789abcde', '1.0123456789abcdef0']) {
    assert.equal(parseFollows(text), undefined, String(text));
  }
});
