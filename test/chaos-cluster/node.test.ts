/** A short chaos run on a node within the suite; `npm run chaos -- --node` is the long one. */

import assert from 'node:assert/strict';
import { rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { test } from 'node:test';
import { planOf, roundText } from '../chaos/node/plan.ts';
import { runOnNode, summaryOf } from '../chaos/node/run.ts';
import { canRunNode } from '../lab/up.ts';
import { startEmptyNode } from '../node-cluster/node-bed.ts';
import { waitTimeoutMs } from '../support/engine-bed.ts';

const skip = !canRunNode() && 'a node needs root on Linux';
/** It withdraws the audience of an agent that is not rolled out, since new pods would take the change anyway. */
const seed = 2825;

test('a rollout without Keycloak loses no call, and a withdrawal gets past a broken ConfigMap', { skip }, async (t) => {
  assert.equal(
    roundText(planOf(seed).next().value),
    "Keycloak hangs and the platform's ConfigMap is broken; meanwhile withdraw an audience of witness and roll out orders",
    'the plan has changed; choose a seed whose first round has these steps',
  );
  const node = await startEmptyNode();
  t.after(() => node.stop());
  const folder = path.join(tmpdir(), `rossoctl-chaos-${node.name}`);
  // A busy machine may need more than the invariant's minute.
  const patience = { statusMs: waitTimeoutMs, tighteningMs: waitTimeoutMs, restMs: waitTimeoutMs };
  const options = { seeds: [seed], rounds: 1, seedMs: Infinity, goesOn: false, patience, folder, say: () => {} };
  const result = await runOnNode(node, options);
  assert.ok(result.failures.length === 0, result.failures.join('\n'));
  rmSync(folder, { recursive: true });
  for (const kind of ['valid', 'hop', 'open', 'none', 'extra', 'foreign', 'forged'])
    assert.ok(result.counts.calls.has(kind), `no ${kind} call was made:\n${summaryOf(result)}`);
});
