/** What a pod gets for each way of authenticating as its OAuth client, and which of those pods are recognised again. */

import assert from 'node:assert/strict';
import test from 'node:test';
import type { Pod } from '../../../../runtime/api/kubernetes.ts';
import { clientFor } from '../../../../runtime/config/injection/oauth-client.ts';
import { authBridgeData } from '../../../../runtime/config/injection/sidecar-variables.ts';
import type { PlatformConfig } from '../../../../runtime/config/schema/platform.ts';
import {
  agentPod,
  allContainers,
  containerOf,
  envOf,
  injectedPod,
  judged,
  type SnapshotParts,
  weatherRuntime,
} from './fixtures.ts';

type Method = PlatformConfig['identity']['clientAuth'];

const issuer = 'https://login.example/realms/agents';
const using = (clientAuth: Method): SnapshotParts => ({ config: { identity: { clientAuth, issuer } } });
const byToken = using('service-account');
const proxyEnv = (parts: SnapshotParts) => envOf(containerOf(injectedPod(parts), 'envoy-proxy'));

function effectiveOf(parts: SnapshotParts) {
  const { effective } = judged(parts);
  assert.ok(effective);
  return effective;
}

/** With a client of this id in the AgentRuntime's status. */
function registered(method: Method, clientId: string, serviceAccount?: string): SnapshotParts {
  const subject = { namespace: 'team1', name: 'weather-agent', serviceAccount };
  const hash = clientFor(effectiveOf(using(method)).config, subject, true);
  const status = { identity: { idpRegistered: true, clientId, clientFor: hash } };
  return { ...using(method), runtime: { ...weatherRuntime(), status } };
}

test('with service-account the proxy alone mounts a token for the issuer, and nothing mounts the Secret', () => {
  const pod = injectedPod(byToken);
  const name = 'rossoctl-idp-token';
  const serviceAccountToken = { audience: issuer, expirationSeconds: 600, path: 'token' };
  assert.deepEqual(
    pod.spec.volumes?.filter((each) => each.name !== 'rossoctl-operator' && (each.projected ?? each.secret)),
    [{ name, projected: { sources: [{ serviceAccountToken }], defaultMode: 0o644 } }],
  );
  const mounts = allContainers(pod).flatMap(({ name: container, volumeMounts = [] }) =>
    volumeMounts.filter((mount) => mount.name === name).map(({ mountPath }) => `${container} ${mountPath}`),
  );
  assert.deepEqual(mounts, ['envoy-proxy /etc/rossoctl/idp-token']);
  assert.equal(proxyEnv(byToken)['IDP_TOKEN_FILE'], '/etc/rossoctl/idp-token/token');
  assert.doesNotMatch(JSON.stringify(pod), /CREDENTIALS_|keycloak-client-credentials/);
});

const ofDefault = 'system:serviceaccount:team1:default';
const ids: readonly (readonly [what: string, parts: SnapshotParts, id: string | undefined])[] = [
  ['the default account', byToken, ofDefault],
  [
    'an account of its own',
    { ...byToken, pod: agentPod({ spec: { serviceAccountName: 'w' } }) },
    'system:serviceaccount:team1:w',
  ],
  ['an adopted client', registered('service-account', 'weather'), 'weather'],
  ['the client of another account', registered('service-account', 'weather', 'other'), ofDefault],
  ['the client of another method', { ...registered('client-secret', 'team1/weather-agent'), ...byToken }, ofDefault],
  ['spiffe without a registered client', using('spiffe'), undefined],
  ['spiffe with one', registered('spiffe', 'weather'), 'weather'],
];
for (const [what, parts, id] of ids) {
  test(`CLIENT_ID: ${what}`, () => assert.equal(proxyEnv(parts)['CLIENT_ID'], id));
}

test('with client-secret a registration changes nothing of the pod', () => {
  assert.deepEqual(injectedPod(registered('client-secret', 'weather')), injectedPod(using('client-secret')));
});

test('a pod that opts out of credentials gets neither token nor id', () => {
  const pod = agentPod({ labels: { 'rossoctl.io/client-registration-inject': 'false' } });
  assert.doesNotMatch(JSON.stringify(injectedPod({ ...byToken, pod })), /idp-token|CLIENT_ID/);
});

test('an application may neither declare nor mount the volume of the token', () => {
  const name = 'rossoctl-idp-token';
  const declaring = agentPod({ spec: { volumes: [{ name, emptyDir: {} }] } });
  const mounting = agentPod({ container: { volumeMounts: [{ name, mountPath: '/mnt' }] } });
  for (const pod of [declaring, mounting]) assert.equal(judged({ ...byToken, pod }).decision.reason, 'VolumeNameTaken');
});

test('a container that restarts after a change of the namespace keeps the proof of its pod', () => {
  const { CLIENT_AUTH, ISSUER, TOKEN_URL } = proxyEnv(byToken);
  assert.deepEqual([CLIENT_AUTH, ISSUER], ['service-account', issuer]);
  assert.match(TOKEN_URL ?? '', /^http.*\/token$/);
  assert.equal(proxyEnv(registered('spiffe', 'weather'))['CLIENT_AUTH'], 'spiffe');
  assert.equal(authBridgeData(effectiveOf(byToken))['CLIENT_AUTH'], undefined, 'older pods fall back to their secret');
});

const edited = (from: string, to: string) => JSON.parse(JSON.stringify(injectedPod(byToken)).replace(from, to)) as Pod;
const adopted = registered('service-account', 'weather');
const printed: readonly (readonly [what: string, pod: Pod, now: SnapshotParts, expected: RegExp])[] = [
  ['as it came out', injectedPod(adopted), adopted, /^AlreadyInjected/],
  ['registered since', injectedPod(byToken), adopted, /^AlreadyInjected/],
  ['spiffe, registered since', injectedPod(using('spiffe')), registered('spiffe', 'weather'), /^AlreadyInjected/],
  [
    'credentials are off since',
    injectedPod(byToken),
    { ...byToken, gates: { clientRegistration: false } },
    /^AlreadyInjected/,
  ],
  ['an id that was never registered', edited(ofDefault, 'other'), adopted, /^MarkerForged.*variable CLIENT_ID/],
  [
    'another audience',
    edited('"audience":"https', '"audience":"http'),
    byToken,
    /^MarkerForged.*volume rossoctl-idp-token/,
  ],
  ['made for a secret', injectedPod(using('client-secret')), byToken, /^MarkerForged/],
];
for (const [what, pod, now, expected] of printed) {
  test(`a printed template: ${what}`, () => {
    const { reason, note } = judged({ ...now, pod }).decision;
    assert.match(`${reason}: ${note}`, expected);
  });
}
