/** Which changes of `ClientRegistered` are recorded as warnings. */

import assert from 'node:assert/strict';
import test from 'node:test';
import { conditionEvents } from '../../../../runtime/features/client-registration/decide.ts';

for (const [what, status, reason, type] of [
  ['a first client waits for the provider to start', 'False', 'ProviderUnavailable', 'Normal'],
  ['a first client waits for its turn', 'False', 'ClientPending', 'Normal'],
  ['the provider of a registered client goes down', 'Unknown', 'ProviderUnavailable', 'Warning'],
  ['the registrar cannot log in', 'False', 'LoginRefused', 'Warning'],
] as const) {
  test(`the event is of type ${type} when ${what}`, () => {
    const events = conditionEvents([], [{ type: 'ClientRegistered', status, reason, message: '' }]);
    assert.deepEqual(
      events.map((event) => event.type),
      [type],
    );
  });
}
