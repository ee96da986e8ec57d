/** This checkout updates the stacks that a release made, from their state and their unchanged settings. */

import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import test, { type TestContext } from 'node:test';
import { gunzipSync } from 'node:zlib';
import { eventually } from '../../support/engine-bed.ts';
import { kindOf } from '../../support/operator-platform.ts';
import type { Stored } from '../cluster/restore.ts';
import { fixture, releasesWith } from '../facts.ts';
import { stacks, startStacks } from './stacks.ts';

interface State {
  readonly deployment: { readonly resources: { type: string; inputs: Stored; outputs: Record<string, string> }[] };
}

for (const release of releasesWith('pulumi-states.json.gz')) {
  test(`pulumi up on a state of ${release} deletes and replaces nothing`, (t) => assertUpdates(t, release));
}

async function assertUpdates(t: TestContext, release: string): Promise<void> {
  const bed = await startStacks(release);
  t.after(() => bed.stop());
  await bed.init();
  const text = gunzipSync(readFileSync(fixture(release, 'pulumi-states.json.gz'))).toString();
  const states = JSON.parse(text.replaceAll('@DIR@', bed.plane.dir)) as Record<string, State>;
  const file = path.join(bed.plane.dir, 'state.json');
  for (const stack of stacks) {
    writeFileSync(file, JSON.stringify(states[stack]));
    await bed.pulumi(stack, 'stack', 'import', '--file', file);
  }
  const restore = async (types: RegExp): Promise<void> => {
    const resources = Object.values(states).flatMap(({ deployment }) => deployment.resources);
    for (const { inputs: body, outputs } of resources.filter(({ type }) => types.test(type))) {
      const fieldManager = outputs['__fieldManager'] ?? '';
      await eventually(() => bed.client.apply({ kind: kindOf(body), body }, { fieldManager }));
    }
  };

  // Teams first: they read the outputs of the released platform, and no operator runs that would answer its webhooks.
  await restore(/^kubernetes:(?!.*WebhookConfiguration)/);
  for (const stack of stacks.toReversed()) {
    if (stack === 'rossoctl/dev') await restore(/WebhookConfiguration$/);
    const out = await bed.pulumi(stack, 'up', '--yes', '--skip-preview');
    assert.match(out, /\d+ unchanged/);
    assert.doesNotMatch(out, /\d+ (deleted|replaced)/, `This breaks the upgrade of stacks like ${stack}:\n${out}`);
  }
}
