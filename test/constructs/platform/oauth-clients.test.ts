/** The rights that registrars give the operator. */

import assert from 'node:assert/strict';
import test from 'node:test';
import type { AgentPlatformProps } from '../../../constructs/index.ts';
import { registrationUse } from '../../../constructs/platform/oauth-clients.ts';
import { allPermissions } from '../../../constructs/platform/permissions.ts';
import { permissions } from '../../../runtime/features/client-registration/permissions.ts';
import { platform } from '../synthesized.ts';

const byToken = { url: 'https://idp.example', realm: 'agents' };
const oauthClients = { registrars: [byToken] };
const federated = { identity: { clientAuth: 'service-account' }, oauthClients } as const;
const [token, secrets] = [
  'own create serviceaccounts/token rossoctl-operator',
  'watched create,update,delete secrets ',
];

const rows: readonly (readonly [string, Partial<AgentPlatformProps>, readonly string[]])[] = [
  ['no registrar', { oauthClients: { writeSecrets: true } }, []],
  ['ServiceAccount tokens', { config: federated }, [token]],
  [
    'ServiceAccount tokens, and secrets in some namespaces',
    { config: federated, oauthClients: { writeSecrets: true } },
    [token, secrets],
  ],
  [
    'client secrets',
    { config: { oauthClients: { registrars: [{ ...byToken, credentialsSecret: 'mine' }] } } },
    ['own get secrets mine', secrets],
  ],
  [
    'identity.adminCredentialsSecret',
    { config: { identity: { adminCredentialsSecret: 'mine' } } },
    ['own get secrets mine', secrets],
  ],
];

for (const [name, props, expected] of rows) {
  test(`${name}: the operator gets just these rights, and operator-limits if it writes Secrets`, () => {
    const rights = permissions(registrationUse(props)).map(
      ({ scope, verbs, resources, resourceNames = [] }) =>
        `${typeof scope === 'string' ? scope : scope.namespace} ${verbs.join()} ${resources.join()} ${resourceNames.join()}`,
    );
    assert.deepEqual(rights, expected);
    assert.equal(
      platform(props).some(({ metadata }) => metadata.name === 'operator-limits'),
      expected.includes(secrets),
    );
  });
}

test('no registrar lets the operator read or patch a Secret in the agents’ namespaces', () => {
  const all = rows.flatMap(([, props]) => allPermissions(props));
  const verbs = all
    .filter(({ resources, scope }) => resources.includes('secrets') && scope !== 'own')
    .flatMap((each) => each.verbs);
  assert.deepEqual([...new Set(verbs)], ['create', 'update', 'delete']);
});
