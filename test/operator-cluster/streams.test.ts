/** Sidecars follow the whole operator with real tokens: who gets a stream, what each is told, and what a failover changes. */

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import net from 'node:net';
import path from 'node:path';
import { after, afterEach, before, describe, test } from 'node:test';
import { kinds } from '../../runtime/api/kinds.ts';
import type { Pod } from '../../runtime/api/kubernetes.ts';
import { configMaps, install } from '../../runtime/api/names.ts';
import { operatorAccess } from '../../runtime/api/sidecar-stream.ts';
import { member } from '../../runtime/encoding/json.ts';
import { keyOf } from '../../runtime/encoding/object-key.ts';
import type { HealthLine } from '../../runtime/process/health.ts';
import { configMap, eventually } from '../support/engine-bed.ts';
import { untilSays } from '../support/enrolments.ts';
import {
  type Follower,
  type FollowOptions,
  followAsPod,
  hostOf,
  podToken,
  startStreamService,
} from '../support/followers.ts';
import { useOperatorBed } from '../support/operator-bed.ts';
import type { OperatorProcess } from '../support/operator-process.ts';
import { tokenLike } from '../support/service-account-tokens.ts';
import {
  createNamespace,
  namespaceDefaults,
  platformConfig,
  putConfigMap,
  runtimeFor,
  workload,
} from '../support/workload-objects.ts';
import { markReady, revoke, untilForbidden } from './objects.ts';
import { audience, audienceOf, stepsWith, untilAudience, untilRefused } from './stream-steps.ts';

const bed = await useOperatorBed('streams');
const { client, transport } = bed;
const { setAudience, podOf, agentIn, close, untilTokens } = stepsWith(client);
const service = await startStreamService();
after(() => service.close());

const followers: Follower[] = [];
afterEach(() => followers.splice(0).forEach((follower) => follower.stop()));

async function follow(pod: Pod, options: Partial<FollowOptions> = {}): Promise<Follower> {
  const follower = await followAsPod(bed, pod, { port: service.port, ...options });
  followers.push(follower);
  return follower;
}

async function connected(pod: Pod, options?: Partial<FollowOptions>): Promise<Follower> {
  const follower = await follow(pod, options);
  await eventually(() => assert.equal(follower.problem(), undefined));
  return follower;
}

describe('the stream between sidecars and the operator', () => {
  let holder: OperatorProcess;
  let first: Pod;
  let second: Pod;
  let elsewhere: Pod;

  before(async () => {
    const flags = { ...(await service.newReplica()), 'leader-elect': 'true', 'lease-renew-deadline-seconds': 100 };
    holder = await bed.startWorking('first', { flags: { ...flags, 'lease-duration-seconds': 120 } });
    await putConfigMap(client, configMap(install.namespace, configMaps.quarantine.name));
    await Promise.all([createNamespace(client, 'one'), createNamespace(client, 'two')]);
    [first, second, elsewhere] = await Promise.all([agentIn('one'), agentIn('one', 'other'), agentIn('two')]);
  });

  test('a pod gets the changes of its own layers and AgentRuntime, and no document that is meant for another', async () => {
    const [own, neighbour, stranger] = await Promise.all([connected(first), connected(second), connected(elsewhere)]);
    const runtime = { kind: kinds.agentRuntime, namespace: 'one', name: 'agent' };
    await client.mergePatch(runtime, { spec: { identity: { allowedAudiences: ['mine'] } } });
    await eventually(() => assert.equal(own.settings.inForce()['ALLOWED_AUDIENCES'], '["mine"]'));
    await setAudience('one', 'of-one');
    await Promise.all([untilAudience(own, 'of-one'), untilAudience(neighbour, 'of-one')]);
    await putConfigMap(client, platformConfig('identity: { clockSkewSeconds: 7 }\n'));
    const all = [own, neighbour, stranger];
    await eventually(() => all.every(({ settings }) => settings.inForce()['CLOCK_SKEW_SECONDS'] === '7'));

    // A pod that starts with the settings of now is sent none, so each document here is one change.
    assert.deepEqual(
      all.map(({ settings, quarantine }) => [settings.offered.length, quarantine.offered.length]),
      [
        [3, 0],
        [2, 0],
        [1, 0],
      ],
    );
    assert.doesNotMatch(JSON.stringify(neighbour.settings.offered), /mine/);
    assert.doesNotMatch(JSON.stringify(stranger.settings.offered), /mine|of-one/);
    await eventually(async () =>
      assert.equal(await holder.metric('rossoctl_propagation_seconds_count{topic="settings"}'), 6),
    );
    assert.equal(await holder.metric('rossoctl_streams'), 3);
    await eventually(async () => assert.equal(await holder.metric('rossoctl_sidecars{state="in-force"}'), 3));
  });

  test('a running pod is told the login scope as soon as the status has one, and when it has none again', async () => {
    const { settings } = await connected(first);
    const path = '/apis/agent.rossoctl.dev/v1alpha1/namespaces/one/agentruntimes/agent/status';
    for (const loginScope of ['agent-one-agent-aud', null]) {
      const body = { status: { identity: { loginScope } } };
      await transport.request({ method: 'PATCH', path, body, contentType: 'application/merge-patch+json' });
      await eventually(() => assert.equal(settings.inForce()['INBOUND_REGISTERED_SCOPE'], loginScope ?? ''));
    }
  });

  test('a trouble of a pod that cannot be polled reaches the status, and so does its end', async () => {
    let degraded: readonly HealthLine[] = [];
    await connected(first, { readyz: () => ({ ok: true, checks: [], degraded }) });
    // The operator polls no loopback address.
    await markReady(client, first, { podIP: '127.0.0.1' });
    await untilTokens('TokensChecked');
    degraded = [{ name: 'client-authentication', ok: false, reason: 'the client is refused' }];
    await untilTokens('OAuthClientRefused');
    degraded = [];
    await untilTokens('TokensChecked');
  });

  test('a token of another audience or install, of no pod, or of a pod that is not enrolled gets no stream', async () => {
    const plain = await client.create(kinds.pod, {
      apiVersion: 'v1',
      kind: 'Pod',
      metadata: { namespace: 'one', name: 'agent' },
      spec: { containers: [{ name: 'agent', image: 'example.test/agent:1' }] },
    });
    const invalid = /refused: the token is not valid for audience rossoctl-webhook\.rossoctl-system\.svc/;
    const rows: readonly (readonly [string, RegExp])[] = [
      [bed.token, invalid],
      [await podToken(transport, first, hostOf('another-install')), invalid],
      [`${(await podToken(transport, first, hostOf())).slice(0, -8)}AAAAAAAA`, invalid],
      [await client.createToken({ namespace: 'one', name: 'default' }, hostOf()), /the token is not bound to a pod/],
      [await podToken(transport, plain, hostOf()), /pod one\/agent is not known as a pod of an enrolled workload/],
    ];
    await Promise.all(
      rows.map(async ([token, why]) => {
        const follower = await follow(first, { token });
        await untilRefused(follower, why);
        assert.deepEqual(follower.settings.offered, []);
      }),
    );
    assert.ok(((await holder.metric('rossoctl_streams_refused_total{cause="token"}')) ?? 0) >= 4);
  });

  test('an expired token is refused, and the pod connects once the kubelet has renewed it', async () => {
    const [token, now] = [await podToken(transport, first, hostOf()), Math.floor(Date.now() / 1000)];
    const issuedAt = (iat: number) => tokenLike(bed.plane, token, { iat, nbf: iat, exp: iat + 3_600 });
    const follower = await follow(first, { token: await issuedAt(now - 7_200) });
    await untilRefused(follower, /refused: the token .* has expired/);
    writeFileSync(path.join(follower.directory, operatorAccess.tokenFile), await issuedAt(now));
    await eventually(() => assert.equal(follower.problem(), undefined));
  });

  test('the API server does not take the token that is meant for the operator', async () => {
    const body = { spec: { token: await podToken(transport, first, hostOf()) } };
    const review = await transport.request({
      method: 'POST',
      path: '/apis/authentication.k8s.io/v1/tokenreviews',
      body,
    });
    assert.match(String(member(review, 'status', 'error')), /audiences/);
  });

  test('a broken layer sends no settings, while those of other layers and a quarantine still arrive', async () => {
    const follower = await connected(elsewhere);
    await eventually(() => follower.settings.inForce()['CLOCK_SKEW_SECONDS'] === '7');
    const before = follower.settings.inForce();
    await putConfigMap(client, namespaceDefaults('two', `${audience('lost')}misspelt: true\n`));
    await untilSays(client, workload('StatefulSet', 'two', 'agent'), 'Error/ConfigInvalid');
    await putConfigMap(client, platformConfig('identity: { clockSkewSeconds: 8 }\n'));
    await close('two.agent', 'leaks data');
    await eventually(() => assert.deepEqual(follower.quarantine.inForce(), { reason: 'leaks data' }));
    await close('two.agent', null);
    await eventually(() => assert.equal(follower.quarantine.inForce(), null));
    await eventually(() => assert.deepEqual(follower.settings.inForce(), { ...before, CLOCK_SKEW_SECONDS: '8' }));
    await setAudience('two', 'mended');
    await untilAudience(follower, 'mended');
  });

  test('a terminating pod is still closed; once it is gone its stream ends, and its token does not pass for its successor', async () => {
    const pod = { kind: kinds.pod, ...keyOf(second) };
    await client.mergePatch(pod, { metadata: { finalizers: ['example.test/hold'] } });
    await client.remove(pod);
    const follower = await connected(second);
    await close('one.other', 'while it ends');
    await eventually(() => assert.deepEqual(follower.quarantine.inForce(), { reason: 'while it ends' }));
    await client.mergePatch(pod, { metadata: { finalizers: null } });
    await eventually(async () => (await podOf('one', 'other')).metadata.uid !== second.metadata.uid);
    await untilRefused(follower, /refused: (the token is not valid|pod one\/other-0 is not known)/);
    await close('one.other', null);
    assert.deepEqual(follower.quarantine.inForce(), { reason: 'while it ends' });
  });

  test('without its AgentRuntime a pod loses its stream and keeps what it has, until there is one again', async () => {
    const follower = await connected(elsewhere);
    await untilAudience(follower, 'mended');
    await client.remove({ kind: kinds.agentRuntime, namespace: 'two', name: 'agent' });
    await untilRefused(follower, /no AgentRuntime targets the workload of pod two\/agent-0/);
    await setAudience('two', 'returned');
    await client.create(kinds.agentRuntime, runtimeFor(workload('StatefulSet', 'two', 'agent')));
    await untilAudience(follower, 'returned');
  });

  test('without the right to review tokens nobody gets a stream, and health names the right', async () => {
    const reviews = { apiVersion: 'authentication.k8s.io/v1', kind: '', plural: 'tokenreviews', namespaced: false };
    const grantAgain = await revoke(bed, reviews);
    await untilForbidden(bed, { group: 'authentication.k8s.io', resource: 'tokenreviews', verb: 'create' });
    const follower = await follow(first);
    await untilRefused(follower, /cannot review tokens/);
    assert.match(await holder.problem('streams'), /may not create tokenreviews\.authentication\.k8s\.io/);
    assert.equal((await holder.readiness())?.ok, true);
    await grantAgain();
    await eventually(() => assert.equal(follower.problem(), undefined));
    assert.equal(await holder.problem('streams'), '');
  });

  test('a standby does not listen; when the holder is killed in the middle of a change, it finishes it and nothing goes back', async () => {
    const replica = await service.newReplica();
    const standby = await bed.startReady('second', { flags: { ...replica, namespaces: 'one' } });
    await assert.rejects(once(net.connect(replica['stream-port'], '127.0.0.1'), 'connect'), { code: 'ECONNREFUSED' });
    const successor = await podOf('one', 'other');
    const quick = await connected(successor);
    let isStuck = false;
    const slow = await connected(first, { answer: () => (isStuck ? undefined : { outcome: 'in-force' }) });
    const unwatched = await connected(elsewhere);
    await setAudience('one', 'v1');
    await Promise.all([untilAudience(quick, 'v1'), untilAudience(slow, 'v1')]);
    const told = ({ settings }: Follower) => {
      const values = settings.offered.map((body) => body['TARGET_AUDIENCE']);
      return values.slice(values.indexOf('v1'));
    };

    isStuck = true;
    await setAudience('one', 'v2');
    await eventually(() => audienceOf(quick) === 'v2' && told(slow).includes('v2'));
    await holder.kill();
    isStuck = false;
    await client.remove({ kind: kinds.lease, namespace: install.namespace, name: install.lease });
    await untilAudience(slow, 'v2');
    await eventually(async () => assert.equal(await standby.metric('rossoctl_streams'), 2));
    await setAudience('one', 'v3');
    await Promise.all([untilAudience(quick, 'v3'), untilAudience(slow, 'v3')]);
    assert.deepEqual(told(quick), ['v1', 'v2', 'v3']);
    assert.deepEqual(told(slow), ['v1', 'v2', 'v2', 'v3']);
    // This holder watches only namespace `one`.
    await untilRefused(unwatched, /pod two\/agent-0 is not known/);
    assert.equal((await standby.stop()).code, 0);
  });

  test('a holder that loses the Lease ends its streams, and serves them again in its next term', async () => {
    const operator = await bed.startWorking('third', {
      flags: { ...(await service.newReplica()), 'leader-elect': 'true' },
    });
    const follower = await connected(first);
    const lease = { kind: kinds.lease, namespace: install.namespace, name: install.lease };
    await client.mergePatch(lease, { spec: { holderIdentity: 'another', leaseDurationSeconds: 3_600 } });
    await untilRefused(follower, /no stream/);
    await setAudience('one', 'v4');
    await eventually(async () => assert.equal(await operator.metric('rossoctl_streams'), 0));
    assert.equal(audienceOf(follower), 'v3');
    await client.remove(lease);
    await untilAudience(follower, 'v4');
    await eventually(async () => assert.equal(await operator.metric('rossoctl_sidecars{state="in-force"}'), 1));
  });
});
