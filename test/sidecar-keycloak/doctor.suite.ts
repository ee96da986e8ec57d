/** The operator's check of the issuer against a real Keycloak: it says which setting is wrong. */

import assert from 'node:assert/strict';
import test from 'node:test';
import { compiledDefaults } from '../../runtime/config/schema/platform.ts';
import { askIssuer } from '../../runtime/operator/checks/issuer.ts';
import { systemClock } from '../../runtime/process/clock.ts';
import { waitTimeoutMs } from '../support/engine-bed.ts';
import { authority, keycloak, realm } from './server.ts';

const secure = { url: keycloak.secureUrl ?? '' };

for (const [what, own, says] of [
  ['right settings', {}, /^ok ok: /],
  ['HTTPS with its authority', { ...secure, ca: authority.certificate }, /^ok ok: /],
  ['HTTPS without its authority', secure, /^failed unknown: .*identity\.ca/],
  ['a misspelt realm', { realm: 'nobody' }, /^failed unknown: .*no realm nobody\. Correct identity\.realm/],
  ['a URL with /auth', { url: `${keycloak.url}/auth` }, /^failed unknown: .*Set identity\.url/],
  ['another issuer', { issuer: 'https://login.test/a' }, /^failed ok: .*Set identity\.issuer: http:/],
] as const) {
  test(`doctor's look at Keycloak with ${what}`, async () => {
    const identity = { ...compiledDefaults.identity, url: keycloak.url, realm: realm.name, ...own };
    const asking = { config: { ...compiledDefaults, identity }, unresolved: [], clock: systemClock };
    const { discovery, keys } = await askIssuer({ ...asking, timeoutMs: waitTimeoutMs });
    assert.match(`${discovery.result} ${keys.result}: ${discovery.message}`, says);
  });
}
