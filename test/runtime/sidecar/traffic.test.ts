/** Which new pods wait for the issuer's keys or for their client, and which are ready without. No request leaves the process. */

import assert from 'node:assert/strict';
import test from 'node:test';
import { compiledDefaults } from '../../../runtime/config/schema/platform.ts';
import { createClockSkew } from '../../../runtime/sidecar/facts/clock-skew.ts';
import { credentialsOf } from '../../../runtime/sidecar/outbound/credentials.ts';
import { createRules, type RuleParts } from '../../../runtime/sidecar/rules.ts';
import { proxySettings } from '../../../runtime/sidecar/settings.ts';
import { awaitedClient, awaitedKeys } from '../../../runtime/sidecar/traffic.ts';
import { fakeClock } from '../../support/fake-clock.ts';
import { noSignal, telemetry } from '../process/fixtures.ts';

const common = {
  POD_NAMESPACE: 'team1',
  POD_NAME: 'agent',
  INBOUND_PORT: '15124',
  OUTBOUND_PORT: '15123',
  ADMIN_PORT: '9901',
  HEALTH_PORT: '15125',
  ISSUER: 'http://idp.example/realms/a',
  ALLOWED_AUDIENCES: '["agent"]',
  BYPASS_PATHS: '[]',
  ROUTES: '[]',
  PLAIN_TCP: 'allow',
};
const atDefault = { ISSUER: `${compiledDefaults.identity.url}/realms/default` };
const registersItself = { ALLOWED_AUDIENCES: '', CREDENTIALS_DIR: '/credentials' };
const explicit = { AUTHBRIDGE_MODE: 'proxy-sidecar' };

interface Pod {
  readonly env?: Readonly<Record<string, string>>;
  /** The issuer's name is known to DNS. */
  readonly isFound?: boolean;
  readonly clientId?: string;
}

const rows: readonly (readonly [string, Pod, string])[] = [
  ['a pod with an audience', {}, 'keys'],
  ['a pod whose client is its audience', { env: registersItself, clientId: 'team1/agent' }, 'keys'],
  ['a pod in mode proxy-sidecar', { env: { ...explicit, APPLICATION_PORT: '8080' } }, 'keys'],
  ['a pod in that mode without a port', { env: explicit }, 'nothing'],
  ['a pod with an identity provider at the default address', { env: atDefault, isFound: true }, 'keys'],
  ['a pod in a cluster without an identity provider', { env: atDefault }, 'nothing'],
  ['a pod that serves only open paths', { env: { ALLOWED_AUDIENCES: '' } }, 'nothing'],
  ['a pod whose Secret is not there', { env: { ...registersItself, CREDENTIALS_SECRET: 'own' } }, 'nothing'],
  ['a pod that has not registered itself yet', { env: registersItself }, 'client'],
  ['such a pod without an identity provider', { env: { ...registersItself, ...atDefault } }, 'nothing'],
];

for (const [who, { env = {}, isFound = false, clientId }, awaited] of rows) {
  test(`while no keys can be fetched, ${who} waits for: ${awaited}`, async (t) => {
    const clock = fakeClock();
    const current = credentialsOf(
      { id: clientId, secret: clientId && 'secret', nextSecret: undefined },
      '/credentials',
    );
    const parts: RuleParts = {
      ...telemetry(),
      clock,
      identity: undefined,
      credentials: 'CREDENTIALS_DIR' in env ? { current, stop: () => {} } : undefined,
      resolve: () => (isFound ? Promise.resolve(['no address']) : Promise.reject(new Error('unknown name'))),
      checkAddress: () => assert.fail('no call is made'),
      skew: createClockSkew(clock),
      onKeys: () => assert.fail('there are no keys'),
    };
    const rules = createRules(proxySettings({ ...common, ...env }), parts);
    t.after(() => Promise.all([rules.keys.close(), rules.tokens.close()]));
    rules.keys.jwksCache.start();
    await rules.keys.jwksCache.keys(noSignal);
    const found = [awaitedKeys(rules, parts) && 'keys', awaitedClient(rules, parts) && 'client'];
    assert.equal(found.join('') || 'nothing', awaited);
  });
}
