/** The decisions on SPIRE operands that need no API server. `operator-cluster/spire-operands.test.ts` has the others. */

import assert from 'node:assert/strict';
import test from 'node:test';
import type { PartialConfig } from '../../../../runtime/config/schema/platform.ts';
import { member } from '../../../../runtime/encoding/json.ts';
import type { ObjectMeta, ObserveContext } from '../../../../runtime/engine/types.ts';
import { decide } from '../../../../runtime/features/spire-operand/decide.ts';
import {
  byRole,
  type Operand,
  operandKinds,
  type Role,
  roles,
} from '../../../../runtime/features/spire-operand/kinds.ts';
import { readOperands } from '../../../../runtime/features/spire-operand/observe.ts';
import type { Observed, Operands } from '../../../../runtime/features/spire-operand/observed.ts';
import { operands } from '../../../../runtime/features/spire-operand/watches.ts';

const layersOf = (values: PartialConfig) => ({
  config: [{ source: { layer: 'platform' as const, where: 'a ConfigMap' }, values }],
  gates: [],
  problems: [],
  warnings: [],
});

const facts = { isEstablished: true, hasTrustDomain: true, isBundleImmutable: true };
const empty: Observed = {
  operatorNamespace: 'rossoctl-system',
  trustDomain: '',
  clusterName: 'agent-platform',
  definition: { apiVersion: 'apiextensions.k8s.io/v1', kind: 'CustomResourceDefinition', metadata: {}, facts },
  live: byRole(() => undefined),
  hadParent: false,
  hasCsiDriver: false,
  layers: layersOf({}),
};

/** The operands after every creation that is decided. */
function created(given: Partial<Observed> = {}): Operands {
  let live = given.live ?? byRole(() => undefined);
  for (const role of roles)
    live = { ...live, [role]: live[role] ?? decide({ ...empty, ...given, live }).plan.create?.[0]?.body };
  return live;
}

const ours = created();
const marked = (role: Role, metadata: ObjectMeta, spec = {}): Operand => ({
  apiVersion: operandKinds[role].apiVersion,
  kind: operandKinds[role].kind,
  metadata: { ...ours[role]?.metadata, ...metadata },
  spec: { ...ours[role]?.spec, ...spec },
});
const helm = { labels: { 'app.kubernetes.io/managed-by': 'Helm' }, annotations: {} };
const going = { deletionTimestamp: '2026-01-01T00:00:00Z' };

const unwritten: readonly [string, Partial<Observed>, readonly string[]][] = [
  ['all is as it should be', { live: ours, hasCsiDriver: true }, []],
  ['the operands are not listed yet', { live: undefined }, []],
  ['another SPIRE has the CSI driver', { hasCsiDriver: true }, ['OperandNotCreated']],
  [
    'the parent is being deleted',
    { live: { ...ours, parent: marked('parent', going), agent: undefined } },
    ['OperandNotCreated'],
  ],
  ['a changed child is being deleted', { live: { ...ours, driver: marked('driver', going, { pluginName: 'x' }) } }, []],
  [
    'Helm manages the parent',
    { live: { ...ours, parent: marked('parent', helm), agent: undefined } },
    ['OperandTaken'],
  ],
  [
    'Helm manages a changed child',
    { live: { ...ours, server: marked('server', helm, { caSubject: {} }) } },
    ['OperandTaken'],
  ],
];
for (const [when, given, reasons] of unwritten) {
  test(`no operand is written when ${when}`, () => {
    const { plan, warnings } = decide({ ...empty, ...given });
    assert.deepEqual([plan, warnings.map(({ reason }) => reason)], [{}, reasons]);
  });
}

const domains: readonly [string, Partial<Observed>, string][] = [
  ['the compiled default', {}, 'cluster.local'],
  ['the flag, before the default', { trustDomain: 'flag.example' }, 'flag.example'],
  [
    'the setting, before the flag',
    { trustDomain: 'flag.example', layers: layersOf({ spiffe: { trustDomain: 'set.example' } }) },
    'set.example',
  ],
];
for (const [source, given, expected] of domains) {
  test(`the trust domain is ${source}`, () => assert.equal(created(given).parent?.spec?.['trustDomain'], expected));
}

test('agent and CSI driver share the folder of spiffe.socketPath, or that of somebody’s agent', () => {
  const folders = ({ agent, driver }: Operands) => [agent?.spec?.['socketPath'], driver?.spec?.['agentSocketPath']];
  const layers = layersOf({ spiffe: { socketPath: 'unix:///run/mine/agent.sock' } });
  assert.deepEqual(folders(created({ layers })), ['/run/mine', '/run/mine']);
  const agent = marked('agent', { labels: {}, annotations: {} }, { socketPath: '/run/theirs' });
  assert.deepEqual(folders(created({ live: { ...ours, agent, driver: undefined } })), ['/run/theirs', '/run/theirs']);
});

test('an object of the Go operator is ours: it is marked and corrected, at the version that was seen', () => {
  const driver = marked('driver', { annotations: {}, resourceVersion: '7' }, { pluginName: 'drifted' });
  const [patch] = decide({ ...empty, live: { ...ours, driver } }).plan.patch ?? [];
  assert.deepEqual(patch?.body['spec'], { pluginName: 'csi.spiffe.io' });
  assert.deepEqual(member(patch.body, 'metadata', 'annotations'), {
    'rossoctl.io/operator-namespace': 'rossoctl-system',
  });
  assert.equal(member(patch.body, 'metadata', 'resourceVersion'), '7');
});

test('adoption adds what is missing, and keeps the fields that the owner had listed', () => {
  const metadata = { labels: {}, annotations: { 'rossoctl.io/left-alone': 'socketPath' } };
  const agent = marked('agent', metadata, { nodeAttestor: { k8sPSATEnabled: 'false' }, workloadAttestors: undefined });
  const [patch] = decide({ ...empty, live: { ...ours, agent } }).plan.patch ?? [];
  assert.deepEqual(patch?.body['spec'], { workloadAttestors: ours.agent?.spec?.['workloadAttestors'] });
  assert.equal(member(patch.body, 'metadata', 'annotations', 'rossoctl.io/left-alone'), 'socketPath,nodeAttestor');
});

test('a child that went with its parent is not created while the cache still has the parent', async () => {
  const reader = { get: (watch: unknown) => (watch === operands.parent ? ours.parent : undefined) };
  const context = { reader, live: { get: async () => undefined } } as unknown as ObserveContext;
  assert.deepEqual(decide({ ...empty, hadParent: true, live: await readOperands(context) }).plan, {});
});

test('a value of somebody’s that two operands share is left alone, although the two agree', () => {
  const theirs = (role: Role) => marked(role, { labels: {}, annotations: {} }, { jwtIssuer: 'https://theirs.example' });
  const live = { ...ours, server: theirs('server'), provider: theirs('provider') };
  const [patch] = decide({ ...empty, live }).plan.patch ?? [];
  assert.equal(member(patch?.body, 'metadata', 'annotations', 'rossoctl.io/left-alone'), 'jwtIssuer');
});

test('a bundleConfigMap that cannot be changed is not tried', () => {
  assert.deepEqual(
    decide({ ...empty, live: { ...ours, parent: marked('parent', {}, { bundleConfigMap: 'x' }) } }).plan,
    {},
  );
});

test('the server and the discovery provider get the issuer that is set, also when they exist already', () => {
  const jwtIssuer = 'https://spire.apps.example.com';
  const issuers = ({ server, provider }: Operands) => [server?.spec?.['jwtIssuer'], provider?.spec?.['jwtIssuer']];
  assert.deepEqual(issuers(created({ jwtIssuer })), [jwtIssuer, jwtIssuer]);
  assert.equal(issuers(created({ jwtIssuer: '' }))[0], 'https://oidc-discovery-provider.cluster.local');
  const [patch] = decide({ ...empty, live: ours, jwtIssuer }).plan.patch ?? [];
  assert.deepEqual(member(patch?.body, 'spec'), { jwtIssuer });
});
