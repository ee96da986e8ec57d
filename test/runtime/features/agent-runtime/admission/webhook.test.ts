/**
 * Tests that a new AgentRuntime gets the finalizer, but only in namespaces where the controller can remove it again.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { finalizer } from '../../../../../runtime/api/names.ts';
import { NotSynced } from '../../../../../runtime/engine/errors.ts';
import type { AdmissionRequest, Reader } from '../../../../../runtime/engine/types.ts';
import type { Sources } from '../../../../../runtime/features/agent-runtime/admission/gather.ts';
import { createEnrolmentWebhook } from '../../../../../runtime/features/agent-runtime/admission/webhook.ts';
import { runtime } from '../fixtures.ts';
import { readerOf } from '../reader.ts';

const watched = readerOf(new Map());
const unwatched: Reader = {
  ...watched,
  get: () => {
    throw new NotSynced('agentruntimes', 'namespace team1 is not watched');
  },
};

interface Row {
  readonly reason: string;
  readonly given?: readonly string[];
  readonly reader?: Reader;
  readonly operation?: AdmissionRequest['operation'];
  /** The finalizers that are stored, or undefined if the webhook leaves the object unchanged. */
  readonly stored?: readonly string[];
}

const rows: readonly Row[] = [
  { reason: 'a new AgentRuntime gets the finalizer', stored: [finalizer] },
  { reason: 'other finalizers stay', given: ['example.test/held'], stored: ['example.test/held', finalizer] },
  { reason: 'an export does not get it twice', given: [finalizer] },
  { reason: 'in a namespace that is not watched it would never be removed', reader: unwatched },
  { reason: 'an update that removes it is not undone', operation: 'UPDATE' },
];

for (const { reason, given, reader = watched, operation = 'CREATE', stored } of rows) {
  test(reason, async () => {
    const withFinalizers = (finalizers: readonly string[] | undefined) => ({
      ...runtime(),
      metadata: { namespace: 'team1', name: 'weather', ...(finalizers === undefined ? {} : { finalizers }) },
    });
    const request = { uid: '1', namespace: 'team1', name: 'weather', dryRun: false, user: 'user' };
    const webhook = createEnrolmentWebhook({ reader } as Sources);
    const decision = await webhook.review({ ...request, operation, object: withFinalizers(given) });
    assert.deepEqual(
      decision.kind === 'mutate' ? decision.object : decision.kind,
      stored ? withFinalizers(stored) : 'allow',
    );
  });
}
