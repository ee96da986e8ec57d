/** What `rossoctl prepare-realm` refuses before it connects, which Keycloak it takes, and what it prints. */

import assert from 'node:assert/strict';
import { Readable } from 'node:stream';
import { test } from 'node:test';
import { parse } from 'yaml';
import { parseFlags } from '../../../runtime/cli/arguments.ts';
import { prepareRealm } from '../../../runtime/cli/prepare-realm/help.ts';
import type { Keycloak } from '../../../runtime/cli/prepare-realm/keycloak.ts';
import { readOptions } from '../../../runtime/cli/prepare-realm/options.ts';
import { serverStep } from '../../../runtime/cli/prepare-realm/realm-steps.ts';
import { roleSteps } from '../../../runtime/cli/prepare-realm/role-steps.ts';
import { plainHttpWarning, stackConfig } from '../../../runtime/cli/prepare-realm/stack-config.ts';
import { makeAuthority } from '../../../runtime/engine/certificates/authority.ts';
import { assertUsageError, cli } from './run-cli.ts';
import { scratch } from './scratch.ts';

const { file } = scratch();
const usual = { url: 'http://127.0.0.1:1', realm: 'agents', 'admin-password-file': '-' };

// Standard input is empty, so no row gets as far as a connection.
const refused: readonly (readonly [Readonly<Record<string, string>>, RegExp])[] = [
  [{}, /standard input must hold one line/],
  [{ 'admin-password-file': file('two', 'admin\npassword\n') }, /must hold one line, the password or secret alone/],
  [{ url: 'keycloak:8080' }, /--url: .* an http or https URL/],
  [{ 'admin-url': 'http://127.0.0.1:1/admin/master/console' }, /base URL is expected/],
  [{ url: 'http://127.0.0.1:1/realms/agents' }, /base URL is expected/],
  [{ realm: 'master' }, /name another realm/],
  [{ realm: '..' }, /--realm: \.\.: a name without/],
  [{ 'service-account': 'a/b' }, /--service-account: /],
  [{ 'admin-user': 'a', 'admin-client': 'b' }, /not both/],
  [{ spiffe: 'prod.example' }, /with --bundle/],
  [{ 'secret-file': '-' }, /secrets are not printed/],
  [{ 'secret-file': 'a', 'caller-file': './a' }, /name the same file/],
  [{ 'redirect-uri': 'https://vscode.dev/redirect' }, /add --mcp-client/],
  [{ 'redirect-uri': 'localhost:8080' }, /whole redirect URI/],
  [{ 'redirect-uri': 'https://editor.example/*' }, /an exact address/],
  [{ 'redirect-uri': 'http://localhost.example/callback' }, /use https, or a loopback address/],
  [{ ca: file('ca.crt', 'LS0tLS1CRUdJTg==') }, /holds no certificate in PEM/],
];

for (const [flags, message] of refused) {
  test(`prepare-realm refuses: ${message.source} (${Object.keys(flags).join(', ')})`, async () => {
    const argv = Object.entries({ ...usual, ...flags }).map(([name, value]) => `--${name}=${value}`);
    assertUsageError(await cli(['prepare-realm', ...argv]), message);
  });
}

test('a Keycloak is judged by the features that the chosen proof needs', () => {
  const features = [
    { name: 'TOKEN_EXCHANGE_STANDARD_V2', enabled: true },
    { name: 'CLIENT_AUTH_FEDERATED', enabled: true },
    { name: 'SPIFFE', enabled: false },
  ];
  const secret = { file: 'a', name: 'b' };
  const spiffe = { trustDomain: 'a', bundleUrl: 'b' };
  assert.equal(serverStep({ features }, { secret, spiffe: undefined }).result, 'ok');
  assert.match(serverStep({ features }, { secret: undefined, spiffe: undefined }).message, /26\.6 .* --secret-file/);
  assert.match(serverStep({ features }, { secret, spiffe }).message, /--features=spiffe/);
  assert.match(serverStep({ features: [] }, { secret, spiffe: undefined }).message, /26\.2 or newer/);
});

test('issuer and CA are printed only if pods see the same, and never the key beside the CA', async () => {
  const { certificate, key } = await makeAuthority('private', { notBefore: new Date(0), notAfter: new Date(1e12) });
  const [url, issuer] = ['https://keycloak.identity.svc', 'https://login.example/realms/a'];
  const ca = file('both.pem', `${key}\n${certificate}`.replaceAll('\n', '\r\n'));
  const given = parseFlags([`--url=${url}`, '--realm=a', `--ca=${ca}`, '--admin-password-file=-'], prepareRealm.flags);
  const options = await readOptions(given, {
    stdin: Readable.from([Buffer.from('x')]),
    out: assert.fail,
    err: assert.fail,
  });
  const registrar = { clientId: 'r', description: '', federated: { alias: 'cluster', subject: 'r' } };
  const printed = (isAskedAsByPods: boolean) =>
    stackConfig({ keycloak: { isAskedAsByPods }, options, registrar, issuer }, {});
  const identity = { url, realm: 'a', clientAuth: 'service-account' };
  assert.deepEqual(parse(printed(true).yaml), {
    identity: { ...identity, issuer, ca: `${certificate.trim()}\n` },
    oauthClients: { registrars: [{ url, realm: 'a', kubernetesAlias: 'cluster' }] },
  });
  assert.deepEqual([parse(printed(false).yaml).identity, printed(false).doubts.length], [identity, 2]);

  for (const [forPods, adminUrl, isPrinted] of [
    ['https://login.example', 'https://admin.example', true],
    ['https://login.example', 'https://localhost:8443', false],
    [url, 'https://admin.example', false],
  ] as const) {
    const seen = { keycloak: { isAskedAsByPods: true }, registrar, issuer };
    const { yaml } = stackConfig({ ...seen, options: { ...options, url: forPods, adminUrl } }, {});
    assert.equal(parse(yaml).oauthClients.registrars[0].adminUrl, isPrinted ? adminUrl : undefined);
  }
});

test('plain HTTP gets a warning unless the realm allows it from every address', () => {
  const url = 'http://keycloak.identity.svc';
  assert.match(plainHttpWarning({ url }, undefined) ?? '', /100\.64\.0\.0\/10/);
  assert.match(plainHttpWarning({ url }, { sslRequired: 'all' }) ?? '', /403 to all pods/);
  assert.equal(plainHttpWarning({ url }, { sslRequired: 'none' }), undefined);
  assert.equal(plainHttpWarning({ url: 'https://login.example' }, undefined), undefined);
});

test('a Keycloak that names the service account in the client is not asked for it', async () => {
  const keycloak = {
    list: async (path: string) =>
      path.startsWith('/clients?') ? [{ id: 'c', serviceAccountUserId: 'u' }] : [{ name: 'manage-clients' }],
    realm: async (_: string, path: string) => assert.equal(path, '/users/u/role-mappings'),
  };
  const steps = await roleSteps(keycloak as unknown as Keycloak, 'registrar', true);
  assert.deepEqual(
    steps.map(({ result }) => result),
    ['ok', 'ok'],
  );
});
