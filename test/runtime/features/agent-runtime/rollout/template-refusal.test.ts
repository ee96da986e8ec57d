/** A workload whose new pods would be refused is left unchanged, and reported with the webhook's own rules and message. */

import assert from 'node:assert/strict';
import test from 'node:test';
import { conditionOf } from '../../../../../runtime/api/conditions.ts';
import { annotations, credentialsSecretName, labels } from '../../../../../runtime/api/names.ts';
import { mergePatched } from '../../../../../runtime/encoding/merge-patch.ts';
import type { Observed } from '../../../../../runtime/features/agent-runtime/observed.ts';
import { fieldsAffectingRefusal } from '../../../../../runtime/features/agent-runtime/rollout/template-refusal.ts';
import { rowOf } from '../../../../../runtime/workload/kinds.ts';
import { type Workload, workloadOf } from '../../../../../runtime/workload/workload.ts';
import { judged } from '../../injection/fixtures.ts';
import {
  after,
  configuration,
  enrolledWorkload,
  noLayers,
  observed,
  otherHash,
  planOf,
  runtime,
  type WorkloadShape,
  workload,
} from '../fixtures.ts';
import { gates, proxySidecar, restricted } from '../situations.ts';

const agent = { name: 'agent', image: 'example.test/x:1' };
const volume = (name: string, more: object = { emptyDir: {} }) => ({ volumes: [{ name, ...more }] });

/**
 * Each row has the mistake, the part of the template that causes it, the expected reason, and a fragment of the advice.
 */
const rows: readonly (readonly [what: string, shape: WorkloadShape, reason: string, says: RegExp])[] = [
  ['host network', { podSpec: { hostNetwork: true } }, 'HostNetworkConflict', /authBridgeMode: proxy-sidecar/],
  [
    'a container of our name',
    { podSpec: { containers: [{ ...agent, name: 'envoy-proxy' }] } },
    'ContainerNameTaken',
    /rename/,
  ],
  [
    'an init container of our name',
    { podSpec: { containers: [agent], initContainers: [{ ...agent, name: 'proxy-init' }] } },
    'ContainerNameTaken',
    /proxy-init/,
  ],
  ['a volume of our name', { podSpec: volume('rossoctl-work') }, 'VolumeNameTaken', /rossoctl-work.*rename/],
  [
    'a volume named like the credentials',
    { podSpec: volume(credentialsSecretName('team1', 'weather-agent')) },
    'VolumeNameTaken',
    /rename/,
  ],
  ["the proxy's user on the pod", { podSpec: { securityContext: { runAsUser: 1337 } } }, 'ProxyUidTaken', /runAsUser/],
  [
    "the proxy's user on a container",
    { podSpec: { containers: [{ ...agent, securityContext: { runAsUser: 1337 } }] } },
    'ProxyUidTaken',
    /container agent runs as user 1337/,
  ],
  ['another system', { podSpec: { os: { name: 'windows' } } }, 'UnsupportedOS', /inject: disabled/],
  [
    'ports that are none',
    { templateAnnotations: { [annotations.outboundPortsExclude]: '80,http' } },
    'InvalidAnnotation',
    /"http"/,
  ],
  [
    'a marker that is not true',
    {
      podSpec: { containers: [{ ...agent, name: 'envoy-proxy' }] },
      templateAnnotations: { [annotations.injected]: 'x' },
    },
    'MarkerForged',
    /template/,
  ],
];

/** Returns the workload as it is cached. */
function kept({ row, object }: Workload): Workload {
  return workloadOf(row, row.watch.keep?.(object) ?? object);
}

const kinds = ['Deployment', 'DaemonSet', 'StatefulSet', 'CronJob'] as const;

for (const [what, shape, reason, says] of rows) {
  test(`not enrolled, and why: ${what}`, () => {
    for (const kind of kinds) {
      const before = observed({ target: { found: kept(workload({ kind, ...shape })) }, authBridge: undefined });
      const plan = planOf(before);
      assert.deepEqual(plan.apply, []);
      assert.deepEqual(plan.patch, undefined);
      assert.equal(plan.status?.phase, 'Error');
      const ready = conditionOf(plan.status, 'Ready');
      assert.deepEqual([ready?.status, ready?.reason], ['False', reason]);
      assert.match(ready?.message ?? '', says);
      assert.match(
        ready?.message ?? '',
        /would be refused: .*It is not enrolled until then, and its pods are left alone\.$/,
      );
      assert.deepEqual(
        plan.events?.map((event) => event.reason),
        [reason],
      );
      const again = planOf(after(before, plan));
      assert.deepEqual([again.apply, again.events], [[], []]);
    }
  });

  test(`an enrolled workload stays enrolled and is not rolled: ${what}`, () => {
    const found = kept(enrolledWorkload({ ...shape, hash: otherHash }));
    const plan = planOf(observed({ target: { found } }));
    assert.deepEqual([plan.apply, plan.patch], [[], undefined]);
    assert.equal(plan.status?.configHash, otherHash);
    assert.match(
      plan.status?.message ?? '',
      /It stays enrolled, and the operator does not restart its pods until then\.$/,
    );
  });

  test(`the webhook refuses the pod with the same message: ${what}`, () => {
    const found = workload({ templateLabels: { [labels.type]: 'agent' }, ...shape });
    const template = found.row.template(found.object);
    const metadata = { ...template?.metadata, namespace: 'team1', name: 'weather-agent-1' };
    const spec = template?.spec ?? { containers: [] };
    const { decision } = judged({ pod: { apiVersion: 'v1', kind: 'Pod', metadata, spec } });
    assert.deepEqual([decision.kind, decision.reason], ['deny', reason]);
    const said = planOf(observed({ target: { found: kept(found) } })).status?.message ?? '';
    assert.ok(said.includes(decision.note), `${said} does not have: ${decision.note}`);
  });

  test(`the fix is detected: ${what}`, () => {
    assert.notDeepEqual(fieldsAffectingRefusal(kept(workload(shape))), fieldsAffectingRefusal(kept(workload())));
  });
}

const hostNetwork = { found: workload({ podSpec: { hostNetwork: true } }) };
const svid = { found: kept(workload({ podSpec: volume('rossoctl-svid') })) };
const marked = {
  podSpec: { containers: [agent], initContainers: [{ ...agent, name: 'envoy-proxy' }] },
  templateAnnotations: { [annotations.injected]: 'envoy-proxy' },
};
const hostPath = {
  ...noLayers,
  config: [{ source: { layer: 'platform', where: 'p' }, values: { spiffe: { volume: 'hostPath' } } }],
} as const;
const strict = runtime({ spec: { mtlsMode: 'strict' } });

const others: readonly (readonly [what: string, given: Partial<Observed>, reason: string])[] = [
  ['host network without redirection', { target: hostNetwork, runtime: proxySidecar }, 'Configured'],
  [
    'host network without a proxy',
    { target: hostNetwork, configuration: configuration(gates({ envoyProxy: false })) },
    'Configured',
  ],
  [
    'host network with injection off',
    { target: hostNetwork, configuration: configuration(gates({ globalEnabled: false })) },
    'Configured',
  ],
  [
    'host network opted out',
    {
      target: { found: workload({ podSpec: { hostNetwork: true }, templateLabels: { [labels.inject]: 'disabled' } }) },
    },
    'Configured',
  ],
  ['a volume that an application shares the certificates by', { target: svid }, 'Configured'],
  ['a volume of another name', { target: { found: workload({ podSpec: volume('work') }) } }, 'Configured'],
  [
    'a template that claims to be injected, which the webhook compares',
    { target: { found: kept(workload(marked)) } },
    'Configured',
  ],
  ['strict without the CSI driver', { runtime: strict, hasCsiDriver: false }, 'Configured'],
  [
    'Pod Security, where the AgentRuntime declares an exemption',
    {
      namespace: restricted,
      runtime: mergePatched(runtime(), { metadata: { annotations: { [annotations.podSecurityExempt]: 'true' } } }),
    },
    'Configured',
  ],
  ['strict with it', { runtime: strict }, 'Configured'],
  [
    'hostPath where Pod Security forbids it',
    { namespace: restricted, runtime: proxySidecar, configuration: configuration(hostPath, proxySidecar) },
    'PodSecurityConflict',
  ],
];
for (const [what, given, reason] of others) {
  test(`${reason}: ${what}`, () => {
    const plan = planOf(observed(given));
    assert.equal(conditionOf(plan.status, 'Ready')?.reason, reason);
    assert.equal(plan.apply?.length, reason === 'Configured' ? 1 : 0);
  });
}

test('an object without a template is no reason to fail', () => {
  const row = rowOf({ apiVersion: 'apps/v1', kind: 'Deployment' });
  assert.ok(row);
  const bare = workloadOf(row, {
    apiVersion: 'apps/v1',
    kind: 'Deployment',
    metadata: { namespace: 'team1', name: 'weather-agent', uid: 'u' },
  });
  assert.doesNotThrow(() => fieldsAffectingRefusal(bare));
  assert.equal(planOf(observed({ target: { found: bare } })).status?.phase, 'Active');
});
