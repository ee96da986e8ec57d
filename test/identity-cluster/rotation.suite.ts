/** Rotations of a client secret, under constant exchanges by a sidecar whose kubelet is two minutes late. */

import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { kinds } from '../../runtime/api/kinds.ts';
import { annotations, credentialFiles } from '../../runtime/api/names.ts';
import { constantCalls } from '../support/constant-calls.ts';
import { eventually, metric } from '../support/engine-bed.ts';
import { realm, type Scenario, scenario } from './bed.ts';
import { isChange } from './front.ts';
import { type Files, startPod } from './pod.ts';
import { bySecret, tokenFrom } from './realm.ts';
import { client } from './server.ts';

const minuteMs = 60_000;
const dayMs = 86_400_000;

const request = (it: Scenario, name: string, value: string | null) =>
  it.edit(name, { metadata: { annotations: { [annotations.rotateClientSecret]: value } } });
const nextOf = async (it: Scenario, name: string) => (await it.files(name))?.[credentialFiles.nextSecret];
const untilNoted = (it: Scenario, name: string, note: RegExp) =>
  eventually(async () => assert.match(await it.untilRegistered(name), note));

/** Puts the operator's clock forward, and waits for what becomes due. */
async function skip(it: Scenario, ms: number): Promise<void> {
  it.clock.skip(ms);
  await new Promise((resolve) => it.clock.after(0, () => resolve(undefined)));
  await it.untilSettled();
}

/** The agent `weather` with one pod, which exchanges a new token all the time. */
async function exchanging(t: TestContext, namespace: string) {
  const it = await scenario(t, namespace, { registrar: { userClients: ['application'] } });
  await it.enrol('weather');
  await it.untilRegistered('weather');
  const id = `${namespace}/weather`;
  const pod = await startPod(t, it, 'weather', { route: { scopes: ['profile'] } });
  const calls = constantCalls(t, async () => pod.call(await it.userToken()));
  const onTheirWay: Files[] = [];
  const atKeycloak = async () => (await realm.client(id)).secret ?? '';

  /** The kubelet delivers what the Secret held two minutes ago. */
  async function sync(): Promise<void> {
    onTheirWay.push(await pod.secretFiles());
    const arrived = onTheirWay.at(-3);
    if (arrived !== undefined) await pod.mount(arrived);
    await calls.assertNoneRefused();
  }

  async function minutes(count: number): Promise<void> {
    for (let i = 0; i < count; i += 1) {
      await sync();
      await skip(it, minuteMs);
    }
  }

  /** Lets time pass until Keycloak has another secret than `old`, and the Secret and the pod have that one alone. */
  async function untilReplaced(old: string): Promise<string> {
    await eventually(async () => {
      await minutes(1);
      assert.notEqual(await atKeycloak(), old);
    });
    const secret = await atKeycloak();
    assert.deepEqual(await it.files('weather'), { [credentialFiles.id]: id, [credentialFiles.secret]: secret });
    await calls.assertNoneRefused();
    await pod.mount(await pod.secretFiles());
    onTheirWay.length = 0;
    await calls.assertNoneRefused();
    await assert.rejects(tokenFrom(it.issuer, bySecret({ id, secret: old })), /unauthorized_client/);
    return secret;
  }

  const untilBegun = () => eventually(async () => (await nextOf(it, 'weather')) !== undefined);
  const untilTold = () => eventually(async () => (await it.events('weather', 'SecretRotated')).length > 0);
  return { it, calls, atKeycloak, sync, minutes, untilReplaced, untilBegun, untilTold };
}

test('a secret is rotated on request, once an hour at most, and by its age, without a refused exchange', async (t) => {
  const { it, atKeycloak, untilReplaced, untilBegun, untilTold } = await exchanging(t, 'rotation');
  const first = await atKeycloak();
  await request(it, 'weather', '1');
  await untilNoted(it, 'weather', /is being rotated/);
  const second = await untilReplaced(first);
  await untilTold();

  await request(it, 'weather', '2');
  await untilNoted(it, 'weather', /waits until an hour has passed/);
  await skip(it, 50 * minuteMs);
  assert.equal(await nextOf(it, 'weather'), undefined);
  await skip(it, 10 * minuteMs);
  await untilBegun();
  const third = await untilReplaced(second);

  await skip(it, 89 * dayMs);
  assert.equal(await nextOf(it, 'weather'), undefined);
  await skip(it, dayMs);
  await untilBegun();
  await untilReplaced(third);
  await untilNoted(it, 'weather', /have that audience\.$/);
  assert.deepEqual(await it.events('weather', 'ClientCorrected'), []);
});

test('a rotation refuses no exchange if the operator restarts in any phase, or Keycloak’s answer is lost', async (t) => {
  const { it, calls, atKeycloak, sync, minutes, untilReplaced, untilBegun, untilTold } = await exchanging(t, 'phases');
  const restart = async () => {
    await it.start();
    await eventually(
      async () => (await metric(it.running(), 'rossoctl_oauth_clients{realm="agents",state="registered"}')) === 1,
    );
  };
  /** Runs a rotation up to its request to Keycloak, which fails in this way. */
  async function upTo(fault: 'hang' | 'lost'): Promise<void> {
    await untilBegun();
    await minutes(2);
    await sync();
    const before = it.front.requests().filter(isChange).length;
    const isSent = () => it.front.requests().filter(isChange).length > before;
    // After that request the operator learns nothing more.
    it.front.fail((seen) => (seen.isOperator && isSent() ? (isChange(seen) ? fault : 'cut') : undefined));
    it.clock.skip(minuteMs);
    await eventually(isSent);
  }

  const first = await atKeycloak();
  await request(it, 'weather', '1');
  await upTo('lost');
  await eventually(async () => (await atKeycloak()) !== first);
  await calls.assertNoneRefused();
  it.front.fail();
  const second = await untilReplaced(first);
  await untilTold();

  await skip(it, 60 * minuteMs);
  await request(it, 'weather', '2');
  await untilBegun();
  // While the next secret is on its way to the pods.
  await minutes(2);
  await restart();
  // When the pods have it and Keycloak has not.
  await upTo('hang');
  await it.stop();
  it.front.fail();
  await restart();
  assert.equal(await atKeycloak(), second);
  // When Keycloak has it, and the Secret still holds both.
  await upTo('lost');
  await eventually(async () => (await atKeycloak()) !== second);
  await it.stop();
  it.front.fail();
  await restart();
  await untilReplaced(second);
});

test('rotations by age take turns, wait for pods that have not reported, and are off with secretDays 0', async (t) => {
  const it = await scenario(t, 'turns');
  const names = ['a', 'b', 'c'];
  await it.defaults({ oauthClients: { secretDays: 0 } });
  for (const name of names) await it.enrol(name);
  await it.enrol('silent', { replicas: 1 });
  for (const name of [...names, 'silent']) await it.untilRegistered(name);
  await eventually(async () => {
    const { items } = await client.list(kinds.pod, { namespace: 'turns', labels: 'rossoctl.io/type' });
    assert.equal(items.length, 1);
  });
  const begun = async () => (await Promise.all(names.map((name) => nextOf(it, name)))).filter(Boolean).length;
  await skip(it, 3_651 * dayMs);
  assert.equal(await begun(), 0);

  const beganMs = it.clock.monotonicMs();
  await it.defaults({ oauthClients: { secretDays: 30 } });
  await eventually(async () => {
    const count = await begun();
    if (count > 0 && count < 3) await skip(it, 1_000);
    return count === 3;
  });
  assert.ok(it.clock.monotonicMs() - beganMs >= 10_000);

  await untilNoted(it, 'silent', /waits for pod silent-\S+, whose sidecar has not reported/);
  await request(it, 'silent', '1');
  await skip(it, minuteMs);
  assert.equal(await nextOf(it, 'silent'), undefined);
  await client.mergePatch({ kind: kinds.deployment, namespace: 'turns', name: 'silent' }, { spec: { replicas: 0 } });
  await eventually(async () => {
    await skip(it, 30_000);
    assert.ok(await nextOf(it, 'silent'));
  });

  // A rotation that is called off leaves no second secret behind.
  await it.defaults({ oauthClients: { secretDays: 0 } });
  await request(it, 'silent', null);
  await untilNoted(it, 'silent', /have that audience\.$/);
  assert.equal(await nextOf(it, 'silent'), undefined);
});
