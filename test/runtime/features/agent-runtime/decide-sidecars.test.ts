/**
 * Tests the conditions that come from the sidecars' health reports. It checks whole messages, and that no condition is
 * True before a pod has reported.
 */

import assert from 'node:assert/strict';
import test from 'node:test';
import { conditionOf } from '../../../../runtime/api/conditions.ts';
import type { Observed, PodFacts } from '../../../../runtime/features/agent-runtime/observed.ts';
import type { FailedCheck } from '../../../../runtime/features/agent-runtime/sidecar-health/report.ts';
import { createJwksCache } from '../../../../runtime/sidecar/inbound/jwks-cache.ts';
import type { PodTrouble } from '../../../../runtime/workload/readiness/pod-trouble.ts';
import { fakeClock } from '../../../support/fake-clock.ts';
import { telemetry } from '../../process/fixtures.ts';
import { refusesConnections, scriptedIdp } from '../../sidecar/idp/scripted-idp.ts';
import { configuration, enrolledWorkload, noLayers, observed, planOf, pod, runtime } from './fixtures.ts';
import { gates, previously } from './situations.ts';

const failed = (check: string, says: string, isBlocking = false): FailedCheck => ({ check, says, isBlocking });
const reporting = (name: string, ...failedChecks: readonly FailedCheck[]): PodFacts =>
  pod(name, { sidecar: { kind: 'reported', failedChecks } });
const silent = pod('a', { sidecar: { kind: 'silent', why: 'http://10.0.0.1:15125/readyz does not answer' } });

const open = runtime({ spec: { identity: { allowedAudiences: ['weather'] } } });
const withAudience = { runtime: open, configuration: configuration(noLayers, open) };

const noAgent = 'no SPIFFE identity yet: the SPIRE agent does not answer at /run/spire/agent.sock';
const noEntry = 'no SPIFFE identity yet: the SPIRE agent knows no entry for this pod; it needs a ClusterSPIFFEID';
const withdrawn = noEntry.replace(/^[^:]+/, 'the SPIFFE identity spiffe://x was withdrawn at 2026-06-01T00:00:00Z');
const reach = 'Check the SPIRE agent on the pod’s node, and the setting spiffe.socketPath.';
const noKeys = "no token can be checked: the issuer's keys were never fetched: http://k refuses connections";
/** This message comes from the sidecar's own code, so that a rewording there makes this test fail. */
const awaitedKeys =
  createJwksCache({
    url: 'http://k',
    client: scriptedIdp(refusesConnections),
    clock: fakeClock(),
    ...telemetry(),
  }).outage() ?? '';
const noClient = 'the OAuth client of this pod is not known: client-id.txt is not there yet';
const secret =
  'If the operator registers clients, see condition ClientRegistered. Otherwise put client-id.txt and client-secret.txt in the Secret that the pod’s annotation names.';

const statusOf = (given: Partial<Observed>) =>
  planOf(observed({ target: { found: enrolledWorkload() }, ...given })).status;

function expectCondition(type: string, rows: readonly { what: string; given: Partial<Observed>; says: string }[]) {
  for (const { what, given, says } of rows) {
    test(`${type}: ${what}`, () => {
      const status = statusOf(given);
      const found = conditionOf(status, type);
      assert.equal(`${found?.status} ${found?.reason}: ${found?.message}`, says);
      assert.equal(status?.phase, 'Active');
    });
  }
}

expectCondition('SpiffeReady', [
  {
    what: 'the identity is there',
    given: { pods: [reporting('a')] },
    says: 'True SpiffeAvailable: Running pods have their SPIFFE identity.',
  },
  {
    what: 'one of two has none, since its node has no SPIRE agent',
    given: { pods: [reporting('a'), reporting('b', failed('spiffe-identity', noAgent))] },
    says: `False IdentityMissing: Pod b: ${noAgent}. ${reach}`,
  },
  {
    what: 'no entry: the sidecar says what to do',
    given: { pods: [reporting('a', failed('spiffe-identity', noEntry))] },
    says: `False IdentityMissing: Pod a: ${noEntry}.`,
  },
  {
    what: 'an identity that was withdrawn',
    given: { pods: [reporting('a', failed('spiffe-identity', withdrawn))] },
    says: `False IdentityMissing: Pod a: ${withdrawn}.`,
  },
  {
    what: 'an identity that is not being renewed still counts',
    given: {
      pods: [
        reporting('a', failed('spiffe-identity', 'the SPIFFE identity spiffe://x is not being renewed and expires at')),
      ],
    },
    says: 'True SpiffeAvailable: Running pods have their SPIFFE identity.',
  },
  {
    what: 'nobody has said anything yet',
    given: { pods: [pod('a')] },
    says: 'Unknown SidecarsSilent: No sidecar has reported its health yet.',
  },
  {
    what: 'an unreachable sidecar, whatever it reported before',
    given: { ...previously('SpiffeReady', 'True', 'SpiffeAvailable'), pods: [silent] },
    says: 'Unknown SidecarsSilent: A sidecar could not be asked: http://10.0.0.1:15125/readyz does not answer. If a NetworkPolicy selects the pod, allow the operator to reach that port, and give the port by its number.',
  },
  {
    what: 'another one could',
    given: { pods: [silent, reporting('b')] },
    says: 'True SpiffeAvailable: Running pods have their SPIFFE identity.',
  },
  {
    what: 'a new leader: the condition is kept until the pods are polled',
    given: { ...previously('SpiffeReady', 'False', 'IdentityMissing'), pods: [pod('a')] },
    says: 'False IdentityMissing: As before.',
  },
  {
    what: 'no pod runs any more',
    given: previously('SpiffeReady', 'True', 'SpiffeAvailable'),
    says: 'Unknown SidecarsSilent: No sidecar has reported its health yet.',
  },
  {
    what: 'a pod that was not injected has nothing to say',
    given: { pods: [{ ...reporting('a'), isInjected: false }] },
    says: 'Unknown SidecarsSilent: No sidecar has reported its health yet.',
  },
  {
    what: 'turned off: no pod is polled',
    given: {
      configuration: configuration(gates({ spiffeHelper: false })),
      pods: [reporting('a', failed('spiffe-identity', noAgent))],
    },
    says: 'False SpiffeDisabled: The feature gate spiffeHelper is false.',
  },
]);

expectCondition('TokensReady', [
  {
    what: 'after a rollout, reports of the old pods do not apply to the new ones',
    given: { ...previously('TokensReady', 'True', 'TokensChecked'), pods: [pod('a', { sidecar: { kind: 'new' } })] },
    says: 'Unknown SidecarsSilent: No sidecar has reported its health yet.',
  },
  {
    what: 'keys and client are there',
    given: { pods: [reporting('a')] },
    says: "True TokensChecked: Running pods have the issuer's keys and their OAuth client.",
  },
  {
    what: "the issuer's keys never came: worse than a client that is missing",
    given: { pods: [reporting('a', failed('oauth-client', noClient)), reporting('b', failed('issuer-keys', noKeys))] },
    says: `False IssuerKeysMissing: Pod b: ${noKeys}. The pod keeps trying. If this lasts, run rossoctl doctor, which checks that address. If the address is right, a NetworkPolicy or DNS is blocking the pod.`,
  },
  {
    what: 'a new pod whose first request for the keys is under way has nothing to correct',
    given: { pods: [reporting('a'), reporting('b', failed('issuer-keys', awaitedKeys))] },
    says: "Unknown SidecarsSilent: Pod b is waiting for the issuer's keys.",
  },
  {
    what: 'a pod that waits for keys does not hide one that got none',
    given: {
      pods: [
        reporting('a', failed('issuer-keys', awaitedKeys)),
        reporting('b', failed('issuer-keys', 'no token can be checked: identity.ca')),
      ],
    },
    says: 'False IssuerKeysMissing: Pod b: no token can be checked: identity.ca.',
  },
  {
    what: 'an untrusted CA: the sidecar says what to do',
    given: { pods: [reporting('a', failed('issuer-keys', 'no token can be checked: x: put it into identity.ca'))] },
    says: 'False IssuerKeysMissing: Pod a: no token can be checked: x: put it into identity.ca.',
  },
  {
    what: 'keys that grow old still serve',
    given: { pods: [reporting('a', failed('issuer-keys', "the issuer's keys grow old"))] },
    says: "True TokensChecked: Running pods have the issuer's keys and their OAuth client.",
  },
  {
    what: 'no client, and callers have an audience',
    given: { ...withAudience, pods: [reporting('a', failed('oauth-client', noClient))] },
    says: `False OAuthClientMissing: Pod a: ${noClient}. ${secret} Only the agent's own calls that need a token depend on it.`,
  },
  {
    what: 'no client and no audience: every call is refused',
    given: { pods: [reporting('a', failed('oauth-client', 'Secret team1/x is not there'))] },
    says: 'False NoAudience: Every call is refused, because the agent has no audience: its client id is not known, and identity.allowedAudiences of its AgentRuntime is empty. Set that field, or provide the client. Pod a: Secret team1/x is not there.',
  },
]);

test('TokensReady is absent where pods get no proxy', () => {
  const given = { configuration: configuration(gates({ envoyProxy: false })), pods: [reporting('a')] };
  assert.equal(conditionOf(statusOf(given), 'TokensReady'), undefined);
});

test('for a pod that waits for its sidecar, the sidecar’s cause is reported instead of the failing probe', () => {
  const probe: PodTrouble = {
    reason: 'CrashLooping',
    container: 'envoy-proxy',
    what: 'container envoy-proxy keeps crashing',
    why: 'exit code 0',
    step: 'See.',
    fromMs: 0,
  };
  const own = { ...probe, reason: 'NotReady', container: 'agent', what: 'container agent runs' } as const;
  const messageOf = (failedChecks: readonly FailedCheck[], ...troubles: readonly PodTrouble[]) => {
    const pods = [pod('a', { troubles, sidecar: { kind: 'reported', failedChecks } })];
    const found = conditionOf(statusOf({ pods }), 'PodsReady');
    return `${found?.reason}: ${found?.message}`;
  };
  const blocking = failed('spiffe-identity', noAgent, true);
  assert.equal(
    messageOf([blocking], probe),
    `NotReady: Pod a: container envoy-proxy is not ready: ${noAgent}. ${reach}`,
  );
  assert.equal(messageOf([blocking], own), 'NotReady: Pod a: container agent runs: exit code 0. See.');
  assert.match(messageOf([failed('issuer-keys', noKeys)], probe), /^CrashLooping: .* exit code 0\. See\.$/);
});

test('a probe that fails is reported with the ports on which the application listens', () => {
  const words = { what: 'container agent is not ready', why: 'its probe fails', step: '' };
  const troubles = [{ reason: 'NotReady', isOfProbe: true, fromMs: 0, ...words } as const];
  const pods = [pod('a', { troubles, sidecar: { kind: 'reported', failedChecks: [], listening: [8000] } })];
  const { message = '' } = conditionOf(statusOf({ pods }), 'Healthy') ?? {};
  assert.match(message, /its probe fails, and the application listens on 8000\.$/);
});

test('a new pod that listens beside its declared port gets no extra time to start, and the port is named', () => {
  const words = { what: 'container agent is not ready', why: 'its probe fails', step: 'See.' };
  const application = { ports: [8000], startedMs: 0 };
  const probe = {
    reason: 'NotReady',
    isOfProbe: true,
    starting: 'startup-probe',
    fromMs: Infinity,
    application,
  } as const;
  const readyOf = (listening: readonly number[]) => {
    const sidecar = { kind: 'reported', failedChecks: [], listening } as const;
    const serving = pod('old', { revision: '1', readyMs: 0, createdAt: '2020-01-01T00:00:00Z' });
    const starting = pod('new', { revision: '2', troubles: [{ ...probe, ...words }], sidecar });
    return conditionOf(statusOf({ pods: [serving, starting] }), 'PodsReady');
  };
  assert.equal(readyOf([3000])?.reason, 'WrongPort');
  assert.match(readyOf([3000])?.message ?? '', /listens on 3000\. The container declares port 8000\. Correct that/);
  for (const listening of [[], [3000, 8000], [15001, 15006, 15008]])
    assert.equal(readyOf(listening)?.reason, 'PodsStarting');
});

test('a sidecar that is ready again is reported for its crash, not by what it said while it started', () => {
  const crash: PodTrouble = {
    reason: 'CrashLooping',
    container: 'envoy-proxy',
    what: 'it runs again',
    why: '',
    step: '',
    fromMs: 0,
    untilMs: Date.parse('2027-01-01'),
  };
  const pods = [{ ...reporting('a', failed('envoy', 'Envoy is pre initializing', true)), troubles: [crash] }];
  const { reason, message } = conditionOf(statusOf({ pods }), 'PodsReady') ?? {};
  assert.deepEqual([reason, message], ['CrashLooping', 'Pod a: it runs again.']);
});

test('a memory limit at which the sidecar cannot run is a warning', () => {
  const reported = (memory: string) => {
    const of = runtime({ spec: { sidecarResources: { limits: { memory } } } });
    return conditionOf(statusOf({ runtime: of, configuration: configuration(noLayers, of) }), 'ConfigResolved');
  };
  assert.equal(reported('64Mi')?.status, 'True');
  assert.match(reported('64Mi')?.message ?? '', /^spec.sidecarResources.limits.memory: 64Mi .* run out of memory/);
  assert.equal(reported('128Mi')?.reason, 'ConfigResolved');
});
