/** Which certificates the API server trusts, given the caBundle of the webhook configurations. */

import assert from 'node:assert/strict';
import { Buffer } from 'node:buffer';
import test from 'node:test';
import { kinds } from '../../../../runtime/api/kinds.ts';
import { publication } from '../../../../runtime/engine/certificates/ca-publication.ts';
import { serving } from '../../../../runtime/engine/certificates/serving.ts';
import { createHealth } from '../../../../runtime/process/health.ts';
import { createMetrics } from '../../../../runtime/process/metrics.ts';
import { memoryLog } from '../../../support/engine-bed.ts';
import { fakeClock } from '../../../support/fake-clock.ts';
import { captureLog, testAuthority } from '../admission-fixtures.ts';

const service = { namespace: 'system', name: 'hook' };

async function trusting() {
  const clock = fakeClock();
  let caBundle = '';
  const published = publication({
    configurations: [{ kind: kinds.mutatingWebhookConfiguration, name: 'hooks' } as never],
    endpoint: { service } as never,
    reader: {
      get: async () => ({ webhooks: [{ name: 'a', clientConfig: { service, caBundle } }] }) as never,
    } as never,
    clock,
    metrics: createMetrics({ process: false }),
    log: captureLog() as never,
  });
  const look = async (pem: string): Promise<void> => {
    caBundle = Buffer.from(pem).toString('base64');
    await published.refresh('');
    await clock.advance(1_000);
  };
  return { clock, published, look, trustedForMs: (chain: string) => published.trustedForMs(chain) };
}

test('a leaf is trusted if caBundle holds its CA or, for a self-signed one, the leaf itself', async () => {
  const authority = await testAuthority();
  const [first, next] = [await authority.leaf(), await authority.leaf()];
  const { look, trustedForMs } = await trusting();
  await look(authority.authority.certificate);
  assert.equal(trustedForMs(first.certificate), 1_000);
  await look(first.certificate);
  assert.equal(trustedForMs(first.certificate), 1_000);
  assert.equal(trustedForMs(next.certificate), undefined);
  await look(next.certificate);
  assert.equal(trustedForMs(first.certificate), undefined);
  assert.equal(trustedForMs(next.certificate), 1_000);
});

test('a leaf of a new CA waits longer than one of the CA in use', async (t) => {
  const [old, next] = [await testAuthority(), await testAuthority()];
  const { clock, published, look } = await trusting();
  clock.jump(Date.now() - clock.now().getTime());
  const health = createHealth();
  t.after(() => health.stop());
  const parts = { clock, health, metrics: createMetrics({ process: false }), log: memoryLog() };
  const served = serving({ ...parts, publication: published, settleMs: 1_000, newAuthorityMs: 60_000 });
  await look(old.authority.certificate);
  assert.deepEqual([served.offer(await old.leaf()), served.offer(await old.leaf())], [true, true]);
  await look(next.authority.certificate + old.authority.certificate);
  const leaf = await next.leaf();
  assert.equal(served.offer(leaf), false);
  await clock.advance(59_000);
  assert.equal(served.offer(leaf), true);
});
