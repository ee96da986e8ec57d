/** The operator's check of its own webhooks: what each answer of the API server means, and when it is reported. */

import assert from 'node:assert/strict';
import test from 'node:test';
import type { KubeObject, ObserveContext, Reader } from '../../../runtime/engine/types.ts';
import { parseSettings } from '../../../runtime/operator/settings.ts';
import { createWebhookCheck } from '../../../runtime/operator/webhook-check.ts';
import type { Check } from '../../../runtime/process/health.ts';
import { createMetrics } from '../../../runtime/process/metrics.ts';
import { memoryLog } from '../../support/engine-bed.ts';

const failed = (cause: string, name = 'agentcard.rossoctl.io') =>
  `Internal error occurred: failed calling webhook "${name}": failed to call webhook: Post "https://x.svc:443/v?timeout=10s": ${cause}`;

function start(...flags: readonly string[]) {
  const registration = { apiVersion: 'v1', kind: 'Any', metadata: { name: 'rossoctl-validator', uid: 'u' } };
  const world = { nowMs: 0, isRegistered: true, problem: (() => {}) as Check };
  const get = ({ id }: { readonly id: string }) =>
    id === 'own-validator' && world.isRegistered ? registration : undefined;
  const log = memoryLog();
  const { controller } = createWebhookCheck({
    settings: parseSettings(flags, {}),
    reader: { get, list: () => [] } as Reader,
    health: { degraded: (_, check) => (world.problem = check) },
    metrics: createMetrics({ process: false }),
    clock: { monotonicMs: () => world.nowMs },
    log,
  });
  /** One reconcile, with the API server's refusals by namespace. */
  const check = async (refusals: Readonly<Record<string, string>>) => {
    const dryRun = async (_: unknown, { metadata }: KubeObject) => ({ refusal: refusals[metadata.namespace ?? ''] });
    return controller.decide(await controller.observe(registration, { dryRun } as ObserveContext), new Date(0));
  };
  return { world, log, check };
}

const causes: readonly (readonly [cause: string, isAtOnce: boolean, remedy: RegExp])[] = [
  ['context deadline exceeded', true, /reach port 8443 of .*webhookPort: 10250/],
  ['dial tcp 10.0.0.7:8443: i/o timeout', true, /reach port 8443 of/],
  ['net/http: request canceled (Client.Timeout exceeded while awaiting headers)', true, /reach port 8443 of/],
  ['Address is not allowed', true, /no route to pods: set hostNetwork: true/],
  ['No agent available', true, /konnectivity-agent/],
  ['x509: certificate is valid for ip-10-0-0-7, not x.svc', true, /set another webhookPort/],
  ['x509: certificate signed by unknown authority', false, /caBundle/],
  ['no endpoints available for service "rossoctl-webhook"', false, /No pod of the operator is ready/],
  ['service "rossoctl-webhook" not found', false, /Service is missing/],
  ['dial tcp 10.96.0.9:443: connect: connection refused', false, /If the operator is ready, let/],
];
for (const [cause, isAtOnce, remedy] of causes) {
  test(`"${cause}" is reported ${isAtOnce ? 'at once' : 'when it outlasts a start'}`, async () => {
    const { world, check } = start('--webhook-port=8443');
    const { apply, afterMs } = await check({ default: failed(cause) });
    assert.deepEqual([world.problem() !== undefined, apply !== undefined, afterMs], [isAtOnce, isAtOnce, 5_000]);
    world.nowMs = 30_000;
    await check({ default: failed(cause) });
    assert.match(world.problem() ?? '', remedy);
  });
}

test('a cause that differs only by its port is logged once, and so is its end', async () => {
  const { world, log, check } = start();
  const first = await check({ default: failed('read tcp 10.0.0.1:40001: i/o timeout') });
  assert.deepEqual(await check({ default: failed('read tcp 10.0.0.1:40002: i/o timeout') }), first);
  assert.deepEqual(await check({}), { afterMs: 60_000 });
  assert.equal(world.problem(), undefined);
  assert.deepEqual(
    log.lines.map(({ level }) => level),
    ['error', 'info'],
  );
});

test('another webhook’s failure tells nothing, and a denial by ours is an answer', async () => {
  const { world, check } = start();
  const refusal = failed('context deadline exceeded', 'validate.kyverno.svc');
  const foreign = { default: refusal, 'rossoctl-system': refusal };
  await check(foreign);
  assert.equal(world.problem(), undefined);
  await check({ default: failed('Address is not allowed') });
  await check(foreign);
  assert.match(world.problem() ?? '', /hostNetwork/);
  await check({ default: 'admission webhook "agentcard.rossoctl.io" denied the request: no' });
  assert.equal(world.problem(), undefined);
});

test('a watched namespace that does not exist is passed over, and a failure ends with the registration', async () => {
  const { world, check } = start('--namespaces=a,b');
  await check({ a: 'namespaces "a" not found', b: failed('Address is not allowed') });
  assert.match(world.problem() ?? '', /hostNetwork/);
  world.isRegistered = false;
  assert.equal(world.problem(), undefined);
});

test('where a policy closes the namespace default, the operator’s own is tried', async () => {
  const { world, check } = start();
  const closed = `ValidatingAdmissionPolicy 'p' with binding 'b' denied request: do not use the namespace default`;
  await check({ default: closed, 'rossoctl-system': failed('Address is not allowed') });
  assert.match(world.problem() ?? '', /hostNetwork/);
});
