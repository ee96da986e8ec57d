/** Decisions about settings: which change of the layers restarts pods, and which pods are reported to be outdated. */

import assert from 'node:assert/strict';
import test from 'node:test';
import type { AgentRuntimeSpec } from '../../../../runtime/api/agent-runtime.ts';
import { conditionOf } from '../../../../runtime/api/conditions.ts';
import type { Pod } from '../../../../runtime/api/kubernetes.ts';
import { annotations, labels } from '../../../../runtime/api/names.ts';
import { fieldOf } from '../../../../runtime/config/agent-runtime-layer.ts';
import { sidecarVariables } from '../../../../runtime/config/injection/sidecar-variables.ts';
import type { PartialConfig } from '../../../../runtime/config/schema/platform.ts';
import type { Observed } from '../../../../runtime/features/agent-runtime/observed.ts';
import { podFacts } from '../../../../runtime/features/agent-runtime/pod-facts.ts';
import { keepPod, runtimeVariables } from '../../../../runtime/workload/keep-pod.ts';
import { agentPod, injectedPod, weatherRuntime } from '../injection/fixtures.ts';
import { enrolledWorkload, noLayers, now, planOf, pod, type WorkloadShape, workload } from './fixtures.ts';
import { edited, type Given, layers, reconciled, reconfigured, restarts, settled } from './settled.ts';
import { gates } from './situations.ts';

const changes: readonly (readonly [string, boolean, Given, PartialConfig])[] = [
  ['a new trace endpoint', true, {}, { trace: { endpoint: 'new:4317' } }],
  ['a new image', true, {}, { images: { envoyProxy: 'example.test/sidecar:2' } }],
  ['a value that is the default', false, {}, { identity: { clockSkewSeconds: 30 } }],
  ['another spelling of the default', false, {}, { resources: { envoyProxy: { requests: { cpu: '0.05' } } } }],
  [
    'a value that follows from others anyway',
    false,
    {},
    { identity: { issuer: 'http://keycloak.rossoctl-system.svc:8080/realms/default' } },
  ],
  ['what the AgentRuntime overrides', false, { spec: { mtlsMode: 'strict' } }, { mtls: { mode: 'disabled' } }],
  [
    'where injection is off',
    false,
    { workload: { templateLabels: { [labels.inject]: 'disabled' } } },
    { trace: { endpoint: 'new:4317' } },
  ],
  ['a tool that is not injected', false, { spec: { type: 'tool' } }, { mtls: { mode: 'strict' } }],
  ['everything off', false, { layers: gates({ globalEnabled: false }) }, { mtls: { mode: 'strict' } }],
  [
    'a rate, where every trace is kept',
    false,
    { spec: { trace: { sampling: { type: 'always' } } } },
    { trace: { sampling: { rate: 0.5 } } },
  ],
  [
    'the proxy’s image, without a proxy',
    false,
    { workload: { templateLabels: { [labels.envoyProxyInject]: 'false' } } },
    { images: { envoyProxy: 'x:2' } },
  ],
];
for (const [what, isRestarted, given, config] of changes) {
  test(`${what}: ${isRestarted ? 'restarts' : 'restarts nothing'}, and is settled then`, () => {
    const before = settled(given);
    const changed = reconfigured(before, layers(config, given.layers));
    assert.equal(restarts(changed), isRestarted);
    assert.equal(restarts(reconciled(changed)), false);
    assert.equal(restarts(reconfigured(reconciled(changed), given.layers ?? noLayers)), isRestarted, 'and back');
  });
}

test('an edit of the AgentRuntime restarts nothing, also after a change that did not concern it', () => {
  const own = settled({ spec: { mtlsMode: 'strict' } });
  const overridden = reconciled(reconfigured(own, layers({ mtls: { mode: 'disabled' } })));
  const withdrawn = edited(overridden, { mtlsMode: undefined }, layers({ mtls: { mode: 'disabled' } }));
  assert.equal(restarts(withdrawn), false);
  const next = reconciled(withdrawn);
  assert.equal(
    restarts(reconfigured(next, layers({ mtls: { mode: 'disabled' }, identity: { clockSkewSeconds: 30 } }))),
    false,
  );
  assert.equal(restarts(reconfigured(next, layers({ mtls: { mode: 'permissive' } }))), true);
});

test('a change that waits for a rollout slot stays pending, and reverting it restarts nothing', () => {
  const before = settled();
  const changed = reconfigured(before, layers({ mtls: { mode: 'strict' } }));
  const waiting = { ...changed, slot: { kind: 'waiting', waitedMs: 6_000, retryMs: 1, isPaused: true } } as const;
  assert.equal(restarts(waiting), false);
  const later = reconciled(waiting);
  assert.equal(restarts({ ...later, slot: { kind: 'held', leftMs: 1 } }), true);
  assert.equal(restarts(reconfigured(later, noLayers)), false);
});

test('an upgrade restarts nothing: a status without podSettings, and the current hash of the layers', () => {
  const { runtime: of, ...rest } = settled({ layers: layers({ mtls: { mode: 'strict' } }) });
  const { layersHash: _, podSettings: __, ...status } = of.status ?? {};
  assert.equal(restarts({ ...rest, runtime: { ...of, status } }), false);
});

test('a hash that another writer set is corrected', () => {
  const before = settled();
  const found = enrolledWorkload({ hash: 'a'.repeat(64) });
  assert.equal(restarts({ ...before, target: { found }, slot: { kind: 'held', leftMs: 1 } }), true);
});

const said = (state: Observed) => conditionOf(planOf(state).status, 'PodsInjected');

/** An injected pod, as it is cached. */
function injected(spec: Partial<AgentRuntimeSpec> = {}, change: (made: Pod) => Pod = (made) => made) {
  const made = injectedPod({ runtime: weatherRuntime(spec), pod: agentPod() });
  return podFacts(keepPod(change({ ...made, metadata: { ...made.metadata, name: 'a' } })));
}

/** A pod of a release that did not record its settings. */
function unnoted({ metadata, ...rest }: Pod): Pod {
  const { [annotations.settings]: _, ...others } = metadata.annotations ?? {};
  return { ...rest, metadata: { ...metadata, annotations: others } };
}

for (const [release, change] of [
  ['this release', (made: Pod) => made],
  ['an earlier release', unnoted],
] as const) {
  test(`pods of ${release}: an edit that has not reached them is reported, with what differs and the remedy`, () => {
    const first = settled({ pods: [injected({}, change)] });
    assert.equal(said(first)?.reason, 'AllInjected');
    const edit = edited(first, { mtlsMode: 'strict', identity: { allowedAudiences: ['only-this'] } });
    const { status, reason, message } = said(edit) ?? {};
    assert.deepEqual([status, reason], ['False', 'PodsOutdated']);
    assert.equal(
      message,
      'Pods of Deployment weather-agent are from before a change of identity.allowedAudiences, mtlsMode. Restart them: kubectl rollout restart deployment/weather-agent -n team1',
    );
    assert.equal(restarts(edit), false);
    const reported = reconciled(edit);
    assert.equal(said({ ...reported, pods: [injected({ ...edit.runtime.spec }, change)] })?.reason, 'AllInjected');
    assert.equal(
      said(edited(reported, { mtlsMode: undefined, identity: undefined }))?.reason,
      'AllInjected',
      'taken back',
    );
    assert.equal(said(edited(first, { skills: ['x'] }))?.reason, 'AllInjected', 'no pod has skills');
  });

  test(`pods of ${release}: one without an identity, a proxy or credentials is current`, () => {
    for (const label of [labels.spiffeHelperInject, labels.envoyProxyInject, labels.clientRegistrationInject]) {
      const templateLabels = { [label]: 'false' };
      const { metadata, ...rest } = agentPod();
      const optedOut = { ...rest, metadata: { ...metadata, labels: { ...metadata.labels, ...templateLabels } } };
      const pods = [podFacts(keepPod(change(injectedPod({ runtime: weatherRuntime(), pod: optedOut }))))];
      assert.equal(said(settled({ workload: { templateLabels }, pods }))?.reason, 'AllInjected', label);
    }
  });

  test(`pods of ${release}: a removed audience is reported until the last pod that accepts it is gone`, () => {
    const spec = { identity: { allowedAudiences: ['a', 'withdrawn'] } };
    const old = injected(spec, change);
    const withdrawn = edited(settled({ spec, pods: [old] }), { identity: { allowedAudiences: ['a'] } });
    const reported = reconciled(withdrawn);
    assert.equal(said(reported)?.reason, 'PodsOutdated');
    const fresh = {
      ...injected({ identity: { allowedAudiences: ['a'] } }, change),
      createdAt: now.toISOString(),
      troubles: [],
    };
    const found = 'found' in reported.target ? reported.target.found : workload();
    const rolling = { ...reported, target: { found: { ...found, rollout: 'running' as const } }, pods: [old, fresh] };
    assert.deepEqual(said(rolling), said(reported), 'not a word changes while they are replaced');
    assert.equal(said({ ...rolling, pods: [fresh] })?.reason, 'AllInjected');
  });
}

test('for a pod of an earlier release, only the values that an AgentRuntime can set are cached', () => {
  const settable = sidecarVariables.filter(({ path }) => fieldOf(path) !== path).map(({ name }) => name);
  assert.deepEqual([...runtimeVariables].sort(), ['AUTHBRIDGE_MODE', 'MTLS_MODE', ...settable].sort());
  const { variables } = injected({ identity: { allowedAudiences: ['a', '$(b)'] } }, unnoted);
  assert.equal(variables['ALLOWED_AUDIENCES'], '["a","$(b)"]');
  assert.equal(variables['KEYCLOAK_URL'], null, 'a reference');
  assert.deepEqual(injected().variables, {}, 'a pod of this release says it itself');
});

const commands: readonly (readonly [string, WorkloadShape, RegExp])[] = [
  [
    'StatefulSet',
    { kind: 'StatefulSet' },
    /Restart them: kubectl rollout restart statefulset\/weather-agent -n team1$/,
  ],
  ['DaemonSet', { kind: 'DaemonSet' }, /Restart them: kubectl rollout restart daemonset\/weather-agent -n team1$/],
  [
    'DaemonSet, OnDelete',
    { kind: 'DaemonSet', spec: { updateStrategy: { type: 'OnDelete' } } },
    /Replace them: kubectl delete pod -n team1 a$/,
  ],
  [
    'StatefulSet with a partition',
    { kind: 'StatefulSet', spec: { updateStrategy: { rollingUpdate: { partition: 1 } } } },
    /Replace them: kubectl delete pod -n team1 a$/,
  ],
  ['paused Deployment', { spec: { paused: true } }, /Replace them: kubectl delete pod -n team1 a$/],
  ['Job', { kind: 'Job', spec: { suspend: true }, status: {} }, /They end with their Job\.$/],
  ['CronJob', { kind: 'CronJob' }, /The next run uses the current settings\.$/],
  [
    'printed template',
    { templateAnnotations: { [annotations.injected]: 'envoy-proxy' } },
    /Generate it again: npx rossoctl inject$/,
  ],
];
for (const [what, shape, words] of commands) {
  test(`the remedy: ${what}`, () => {
    const first = settled({ workload: shape, pods: [injected()] });
    assert.match(said(edited(first, { mtlsMode: 'strict' }))?.message ?? '', words);
  });
}

test('the hash alone identifies an outdated pod, unless the change did not affect it', () => {
  const first = settled({ pods: [pod('a')] });
  const unconcerned = reconciled(reconfigured(first, layers({ identity: { clockSkewSeconds: 30 } })));
  assert.equal(said(unconcerned)?.reason, 'AllInjected');
  const later = unconcerned.configuration.kind === 'usable' ? unconcerned.configuration.hash : '';
  assert.equal(said({ ...unconcerned, pods: [pod('a'), pod('b', { hash: later })] })?.reason, 'AllInjected');
});

test('strict mutual TLS without an identity is not healthy, before any pod has been refused', () => {
  const strict = edited(settled({ pods: [pod('a')] }), { mtlsMode: 'strict' });
  const optedOut = enrolledWorkload({ templateLabels: { [labels.spiffeHelperInject]: 'false' } });
  const health = (state: Observed) => conditionOf(planOf(state).status, 'Healthy');
  for (const lacking of [{ hasCsiDriver: false }, { target: { found: optedOut } }]) {
    assert.partialDeepStrictEqual(health({ ...strict, ...lacking }), { status: 'False', reason: 'IdentityRequired' });
  }
  assert.notEqual(health(strict)?.reason, 'IdentityRequired');
});
