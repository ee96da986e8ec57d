/** The status that the controller plans for each need and each report of the realm. */

import assert from 'node:assert/strict';
import test from 'node:test';
import type { AgentRuntime } from '../../../../runtime/api/agent-runtime.ts';
import { quietClientWaitMs } from '../../../../runtime/api/conditions.ts';
import { decide } from '../../../../runtime/features/client-registration/decide.ts';
import { RegistrationFailure } from '../../../../runtime/features/client-registration/failure.ts';
import type { Need, Wanted } from '../../../../runtime/features/client-registration/observe.ts';
import type { Report } from '../../../../runtime/features/client-registration/registration.ts';
import { registrar, registrationOf } from './fixtures.ts';

const now = new Date(0);
const fresh = { metadata: { namespace: 'a', name: 'x', generation: 1 }, spec: {} } as AgentRuntime;
const known = {
  ...fresh,
  status: {
    identity: { idpRegistered: true, clientId: 'a/x', clientFor: 'hash' },
    conditions: [{ type: 'AudiencesGranted', status: 'True', reason: 'Granted', message: '' }],
  },
} as unknown as AgentRuntime;

function wanted(wasRegistered: boolean, needed: readonly string[] = []): Wanted {
  const registration = registrationOf('a/x', { wasRegistered });
  const location = { realmKey: 'realm', identity: 'a/x' };
  return { kind: 'wanted', registrar, registration, location, clientFor: 'hash', issuer: 'issuer', needed };
}

const client = { clientId: 'a/x', logsIn: true, audiences: ['b/tool'], notes: [] };
const noNews: Report = {
  client: undefined,
  failure: undefined,
  waitingMs: undefined,
  sharedWith: [],
  issuer: 'issuer',
  events: [],
  isSecretNew: false,
};
const failing = (reason: RegistrationFailure['reason'], scope?: 'realm') => ({
  failure: new RegistrationFailure(reason, 'Why.', scope),
});
const [first, again] = [wanted(false), wanted(true)];
const [calling, denied] = [wanted(true, ['b/tool']), wanted(true, ['c/closed'])];
const refused = (reason: RegistrationFailure['reason']): Need => ({
  kind: 'refused',
  location: first.location,
  ...failing(reason),
});

/** The last column has `idpRegistered` and then the status and reason of each condition, or is empty if nothing is written. */
const rows: readonly (readonly [string, AgentRuntime, Need, Partial<Report>, string])[] = [
  ['the configuration is unreadable', known, { kind: 'unknown' }, {}, ''],
  ['no client was ever needed', fresh, { kind: 'none' }, {}, ''],
  ['no client is needed any more', known, { kind: 'none' }, {}, 'undefined'],
  ['the workload is gone', known, { kind: 'idle' }, {}, 'true'],
  ['no registrar serves the realm', known, refused('RealmNotServed'), {}, 'undefined, Unknown RealmNotServed'],
  ['the trust domain is refused', known, refused('ClientRefused'), {}, 'false, False ClientRefused'],
  ['a new client has waited briefly', fresh, first, { waitingMs: 1 }, ''],
  ['a new client has waited long', fresh, first, { waitingMs: quietClientWaitMs }, 'false, False ClientPending'],
  ['a known client waits after a restart', known, again, { waitingMs: quietClientWaitMs }, ''],
  ['the client exists', fresh, first, { client }, 'true, True Registered'],
  ['the client is shared', fresh, first, { client, sharedWith: ['y'] }, 'true, True SharedIdentity'],
  ['the issuer differs', fresh, first, { client, issuer: 'other' }, 'true, True IssuerDiffers'],
  [
    'an outage hits a new client',
    fresh,
    first,
    failing('ProviderUnavailable', 'realm'),
    'false, False ProviderUnavailable',
  ],
  ['an outage follows a restart', known, again, failing('ProviderUnavailable', 'realm'), ''],
  [
    'an outage hits a client',
    known,
    again,
    { client, ...failing('ProviderUnavailable', 'realm') },
    'true, True Registered',
  ],
  ['the login is refused', known, again, failing('LoginRefused', 'realm'), 'true, Unknown LoginRefused, True Granted'],
  ['a lost client cannot be created', known, again, failing('LoginRefused'), 'false, False LoginRefused'],
  ['another install has the client', known, again, failing('ClientTaken'), 'false, False ClientTaken'],
  [
    'a disabled client lacks an audience',
    known,
    denied,
    { client, ...failing('ClientDisabled') },
    'true, False ClientDisabled, False NotGranted',
  ],
  ['the audiences are granted', fresh, calling, { client }, 'true, True Registered, True Granted'],
  ['an audience is not granted', known, denied, { client }, 'true, True Registered, False NotGranted'],
  ['an audience is about to be sent', known, denied, { client, waitingMs: 0 }, 'true, True Registered, True Granted'],
  [
    'the provider grants no audiences',
    known,
    calling,
    { client: { ...client, audiences: undefined } },
    'true, True Registered, Unknown NotManaged',
  ],
];

for (const [what, runtime, need, report, expected] of rows) {
  test(`the status when ${what}`, () => {
    const { status } = decide({ runtime, need, report: { ...noNews, ...report } }, now);
    const conditions = (status?.conditions ?? []).toReversed().map((each) => `${each.status} ${each.reason}`);
    assert.equal(
      status === undefined ? '' : [String(status.identity?.idpRegistered), ...conditions].join(', '),
      expected,
    );
  });
}

test('a new client is looked at again when its quiet wait ends', () => {
  const plan = decide({ runtime: fresh, need: first, report: { ...noNews, waitingMs: 100 } }, now);
  assert.deepEqual(plan, { afterMs: quietClientWaitMs - 100 });
});

test('pods whose Secret has changed are annotated, so that the kubelet refreshes it', () => {
  const target = { kind: { kind: 'Pod' }, namespace: 'a', name: 'x-1' } as never;
  const { patch } = decide({ runtime: known, need: again, report: noNews, stalePods: [target] }, now);
  assert.match(JSON.stringify(patch), /"x-1".*credentials-written-at":"1970/);
});
