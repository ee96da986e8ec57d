/** A run that is killed amid its work: the next one goes on where it ended. */

import assert from 'node:assert/strict';
import path from 'node:path';
import { after, before, test } from 'node:test';
import { kinds } from '../../runtime/api/kinds.ts';
import { install } from '../../runtime/api/names.ts';
import { kubectl } from '../policy-cluster/kubectl.ts';
import { eventually } from '../support/engine-bed.ts';
import { startPulumiBed } from './bed.ts';

let bed: Awaited<ReturnType<typeof startPulumiBed>>;
before(async () => {
  bed = await startPulumiBed('killed');
});
after(() => bed.stop());

test('over CRDs and a namespace that exist, a killed up is ended by the next one, after cancel, and nothing is made twice', async (t) => {
  const platform = { image: 'example.test/rossoctl:1', namespaces: [{ name: 'team1' }] };
  // What an earlier install has left is taken over.
  const crds = path.resolve(import.meta.dirname, '../../docs/reference/crds.yaml');
  for (const args of [
    ['create', 'namespace', 'team1'],
    ['apply', '--server-side', '--validate=false', '--field-manager=pulumi-rossoctl-earlier', '-f', crds],
  ])
    assert.equal((await kubectl(bed.plane, args)).code, 0);
  // Without nodes no pod of the operator ever runs: the CLI waits for its Deployment until it is killed.
  const stack = await bed.stack('killed', { platform, cluster: { await: true } });
  const killing = new AbortController();
  t.after(() => killing.abort());
  const killed = stack.upUntil(killing.signal);
  await eventually(async () => {
    const { items } = await bed.client.list(kinds.deployment, { namespace: install.namespace });
    assert.equal(items.length, 1);
  });
  killing.abort();
  await killed;
  await assert.rejects(stack.run('up'), /lock/);
  await stack.cancel();
  stack.configure({ platform });
  await stack.run('up', { asByDefault: true });
  assert.deepEqual(await stack.preview(), []);
  const { deleted } = await stack.run('destroy');
  assert.ok(deleted !== undefined && deleted > 20);
});
