/**
 * Tests that no condition or event advises restarting or deleting a pod while new pods would not work, and that the
 * advice warns of any downtime.
 */

import assert from 'node:assert/strict';
import test from 'node:test';
import { conditionOf } from '../../../../../runtime/api/conditions.ts';
import type { RestartChecked } from '../../../../../runtime/features/agent-runtime/dry-run/restart-check.ts';
import type { Observed, PodFacts } from '../../../../../runtime/features/agent-runtime/observed.ts';
import { podFacts } from '../../../../../runtime/features/agent-runtime/pod-facts.ts';
import { keepPod } from '../../../../../runtime/workload/keep-pod.ts';
import { condition } from '../../../diagnosis/objects.ts';
import { agentPod, injectedPod, weatherRuntime } from '../../injection/fixtures.ts';
import { configuration, planOf, pod, type WorkloadShape } from '../fixtures.ts';
import { following } from '../fleet.ts';
import { edited, reconciled, settled } from '../settled.ts';
import { broken, restricted } from '../situations.ts';

const injected = (name: string, spec = {}): PodFacts => ({
  ...podFacts(keepPod(injectedPod({ runtime: weatherRuntime(spec), pod: agentPod() }))),
  name,
  troubles: [],
  readyMs: 0,
});
const edit = { mtlsMode: 'strict' } as const;
const bare = (name: string) => pod(name, { isInjected: false });

/** The stored status already contains the advice, so the test also fails if an old message is carried over. */
const advised = (pods: readonly PodFacts[], workload: WorkloadShape = {}) =>
  reconciled(edited(settled({ workload, pods }), edit));

const reporting = (of: PodFacts, check: string): PodFacts => ({
  ...of,
  sidecar: { kind: 'reported', failedChecks: [{ check, says: 'it grows old', isBlocking: false }] },
});
const beside = ({ pods }: Observed, other: PodFacts) => ({ pods: [...pods, other] });
const withClient = ({ runtime }: Observed, status: 'False' | 'Unknown', reason: string) => {
  const conditions = [...(runtime.status?.conditions ?? []), condition('ClientRegistered', status, reason, '')];
  return { runtime: { ...runtime, status: { ...runtime.status, conditions } } };
};
const crash = { reason: 'CrashLooping', what: 'it ends', why: '', step: '', fromMs: 0 } as const;

const causes: readonly (readonly [what: string, given: (state: Observed) => Partial<RestartChecked>, says: RegExp])[] =
  [
    ['strict mutual TLS without SPIRE', () => ({ hasCsiDriver: false }), /would be refused.*StrictMutualTLS/],
    ['Pod Security forbids proxy-init', () => ({ namespace: restricted }), /would be refused.*Ready/],
    [
      'a layer is broken and has no last good values',
      ({ runtime }) => ({ configuration: configuration(broken('invalid'), runtime) }),
      /would be refused.*Ready/,
    ],
    [
      'the dry run of the operator’s own rollout was refused',
      () => ({
        dryRun: { kind: 'held', obstacle: { reason: 'PodsRefused', phase: 'Error', message: '' }, retryMs: 1 },
      }),
      /would be refused.*Ready/,
    ],
    [
      'a policy refuses a dry run',
      () => ({ restartCheck: { objection: 'A policy objects.', retryMs: 1 } }),
      /policy objects/,
    ],
    ['the workload reports a refusal', ({ counts }) => ({ counts: { ...counts, refusal: 'no' } }), /are refused/],
    ['the webhook cannot be called', () => ({ webhookProblem: 'It times out.' }), /injection webhook/],
    ['the agent is quarantined', () => ({ quarantine: { kind: 'closed', reason: 'leak' } }), /evidence/],
    ['its client is awaited', (state) => withClient(state, 'False', 'ClientPending'), /OAuth client/],
    [
      'the provider is down',
      (state) => withClient(state, 'Unknown', 'ProviderUnavailable'),
      /provider does not answer/,
    ],
    [
      'the issuer does not answer',
      (state) => beside(state, reporting(injected('b', edit), 'issuer-keys')),
      /issuer's keys/,
    ],
    [
      'SPIRE does not answer',
      (state) => beside(state, reporting(injected('b', edit), 'spiffe-identity')),
      /no SPIFFE identity/,
    ],
    ['a new pod crashes', (state) => beside(state, { ...injected('b', edit), troubles: [crash] }), /does not work/],
  ];

const advice = /Restart them|Replace them|Delete them|rollout restart|delete pod/;
const situations: readonly (readonly [what: string, state: Observed])[] = [
  ['outdated pods', advised([injected('a')])],
  ['outdated pods of a StatefulSet', advised([injected('a')], { kind: 'StatefulSet', replicas: 1 })],
  ['outdated pods of a paused Deployment', advised([injected('a')], { spec: { paused: true } })],
  ['pods without sidecars', advised([bare('a')])],
];

const wordsOf = (state: Observed) => {
  const { status, events } = planOf(state);
  return JSON.stringify([status, events]);
};
const messageOf = (state: Observed) => conditionOf(planOf(state).status, 'PodsInjected')?.message ?? '';

for (const [situation, state] of situations) {
  test(`${situation}: the advice is given only while new pods could work`, () => {
    assert.match(messageOf(state), advice);
    for (const [cause, given, says] of causes) {
      const held = { ...state, ...given(state) };
      assert.doesNotMatch(wordsOf(held), advice, cause);
      assert.match(messageOf(held), /Do not restart them yet/, cause);
      assert.match(messageOf(held), says, cause);
      assert.match(messageOf({ ...state, runtime: reconciled(held).runtime }), advice, `after: ${cause}`);
    }
  });

  test(`${situation}: with no pod left, no restart is advised`, () => {
    for (const unseen of [0, 1])
      assert.doesNotMatch(wordsOf({ ...state, pods: [], unseen }), /restart them|Replace them|Delete them/i);
  });
}

test('a restart is advised when it is what would bring the keys: after a change of the issuer', () => {
  const first = settled({ pods: [reporting(injected('a'), 'issuer-keys')] });
  assert.match(
    messageOf(edited(first, { identity: { clientRegistration: { keycloak: { realm: 'corrected' } } } })),
    advice,
  );
  assert.doesNotMatch(messageOf(edited(first, edit)), advice);
});

test('ConfigPropagated withdraws its advice too, also before the pods have connected to a new leader', () => {
  const fleet = following();
  fleet.edit({ authBridgeMode: 'proxy-sidecar' });
  for (const name of ['a', 'b']) fleet.pod(name).answer();
  fleet.pass();
  assert.match(fleet.message(), advice);
  fleet.failOver();
  fleet.close('leak');
  fleet.pass();
  assert.match(fleet.message(), /^Only new pods take the change of authBridgeMode.* Do not restart them yet/);
});

const outages: readonly (readonly [what: string, shape: WorkloadShape, isOutage: boolean])[] = [
  ['a Deployment of one pod', { replicas: 1 }, false],
  ['a StatefulSet of two pods', { kind: 'StatefulSet' }, false],
  ['a StatefulSet of one pod', { kind: 'StatefulSet', replicas: 1 }, true],
  ['the strategy Recreate', { spec: { strategy: { type: 'Recreate' } } }, true],
  [
    'one pod and no surge',
    { replicas: 1, spec: { strategy: { rollingUpdate: { maxSurge: 0, maxUnavailable: 1 } } } },
    true,
  ],
  ['the only pod of a paused Deployment', { replicas: 1, spec: { paused: true } }, true],
];
for (const [what, shape, isOutage] of outages) {
  test(`${what}: the advice ${isOutage ? 'announces an' : 'announces no'} outage`, () => {
    const message = messageOf(advised([injected('a')], shape));
    assert.match(message, advice);
    assert.equal(message.includes('takes the agent down'), isOutage, message);
  });
}

test('pods that have to be deleted are named one at a time', () => {
  const message = messageOf(advised([injected('a'), injected('b')], { spec: { paused: true } }));
  assert.match(message, /one at a time, each when all others are ready: kubectl delete pod -n team1 a$/);
});
