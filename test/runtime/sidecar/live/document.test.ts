import assert from 'node:assert/strict';
import { test } from 'node:test';
import { needingIdentity, readDocument, type Variables } from '../../../../runtime/sidecar/live/document.ts';
import { proxySettings } from '../../../../runtime/sidecar/settings.ts';
import { environment, withSpiffe } from './fixtures.ts';

const foreign = [
  'ENVOY_BINARY',
  'WORK_DIR',
  'INBOUND_PORT',
  'CREDENTIALS_DIR',
  'OPERATOR_ADDRESS',
  'QUARANTINE',
  'PROBES',
];

test('a document that names a variable which is not live is refused', () => {
  for (const setting of foreign) {
    const sentence = `${setting} cannot change while this pod runs; only a new pod gets it`;
    assert.deepEqual(readDocument(environment, { ROUTES: '[]', [setting]: '1' }), { fault: { setting, sentence } });
  }
});

const account = { CLIENT_AUTH: 'service-account', IDP_TOKEN_FILE: '/token' };
const refused: readonly (readonly [string, env: Variables, document: Variables])[] = [
  ['routes that are no JSON', {}, { ROUTES: '[' }],
  ['a route without a host', {}, { ROUTES: '[{"audience":"tool"}]' }],
  ['no issuer', {}, { ISSUER: '' }],
  ['a CA that is no certificate', {}, { IDP_CA: 'text' }],
  ['strict mutual TLS without SPIFFE', {}, { MTLS_MODE: 'strict' }],
  ['an SVID as proof without SPIFFE', {}, { CLIENT_AUTH: 'spiffe' }],
  ['a ServiceAccount token that is not mounted', {}, { CLIENT_AUTH: 'service-account' }],
  ['a secret that is not mounted', account, { CLIENT_AUTH: 'client-secret' }],
  [
    'another proof for a fixed client id',
    { ...withSpiffe, CLIENT_AUTH: 'spiffe', CLIENT_ID: 'a' },
    { CLIENT_AUTH: '' },
  ],
];
for (const [what, env, document] of refused) {
  test(`refused, with the name of the variable: ${what}`, () => {
    const reading = readDocument({ ...environment, ...env }, document);
    assert.deepEqual(['fault' in reading && reading.fault.setting], Object.keys(document));
  });
}

test('an empty text unsets a variable, and permissive counts as disabled without SPIFFE', () => {
  const env = { ...environment, ...account, CLOCK_SKEW_SECONDS: '5' };
  const document = { CLOCK_SKEW_SECONDS: '', MTLS_MODE: 'permissive', CLIENT_AUTH: 'service-account' };
  assert.deepEqual(readDocument(env, document), { settings: proxySettings({ ...environment, ...account }) });
});

test('an identity is needed for more mutual TLS and for an SVID as proof, not for less', () => {
  const of = (env: Variables) => proxySettings({ ...environment, ...withSpiffe, ...env });
  const [off, permissive, strict] = [of({}), of({ MTLS_MODE: 'permissive' }), of({ MTLS_MODE: 'strict' })];
  const svid = of({ CLIENT_AUTH: 'spiffe' });
  const more = [needingIdentity(off, permissive), needingIdentity(permissive, strict), needingIdentity(off, svid)];
  assert.deepEqual(more, ['MTLS_MODE', 'MTLS_MODE', 'CLIENT_AUTH']);
  const less = [needingIdentity(strict, permissive), needingIdentity(strict, strict), needingIdentity(svid, svid)];
  assert.deepEqual(less, [undefined, undefined, undefined]);
});
