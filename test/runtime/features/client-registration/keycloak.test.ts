/** What only another Keycloak, or something in front of it, answers: many pages, old releases, failures and a false issuer. */

import assert from 'node:assert/strict';
import test from 'node:test';
import { registrarsIn } from '../../../../runtime/config/registrars.ts';
import { compiledDefaults } from '../../../../runtime/config/schema/platform.ts';
import { failureOf } from '../../../../runtime/features/client-registration/failure.ts';
import { createDirectory } from '../../../../runtime/features/client-registration/keycloak/directory.ts';
import { explainKeycloakError } from '../../../../runtime/features/client-registration/keycloak/errors.ts';
import { createSession } from '../../../../runtime/features/client-registration/keycloak/session.ts';
import { type AdminRequest, type ProviderError, successOf } from '../../../../runtime/oauth/admin-session.ts';
import type { IdpAnswer, NoAnswer } from '../../../../runtime/oauth/fetch.ts';

const oauthClients = {
  ...compiledDefaults.oauthClients,
  registrars: [{ url: 'https://idp.example', realm: 'agents' }],
};
const registrar = registrarsIn({ ...compiledDefaults, oauthClients })[0] ?? assert.fail();
const provider = { explain: (error: ProviderError) => explainKeycloakError(error, registrar) };

const answer = (status: number, body: unknown = {}, retryAfterSeconds?: number): IdpAnswer => ({
  kind: 'answer',
  status,
  retryAfterSeconds,
  body: Buffer.from(typeof body === 'string' ? body : JSON.stringify(body)),
});
const tooLarge: NoAnswer = { kind: 'no-answer', reason: 'too-large', why: 'answers with too many bytes' };

for (const [count, largestPage, requests] of [
  [0, 200, 3],
  [200, 200, 4],
  [500, 200, 5],
  [120, 50, 6],
] as const) {
  test(`${count} clients are listed whole where at most ${largestPage} fit in an answer, by a release without federated clients`, async () => {
    const all = Array.from({ length: count }, (_, i) => ({ id: `${i}`, clientId: `team/${i}` }));
    const request: AdminRequest = async (operation, _method, path) => {
      const query = new URLSearchParams(path.split('?')[1]);
      const page = all.slice(Number(query.get('first'))).slice(0, Number(query.get('max')));
      return successOf(
        operation,
        query.has('q') ? answer(400) : page.length > largestPage ? tooLarge : answer(200, page),
      );
    };
    assert.deepEqual(await createDirectory(request, { registrar, owner: 'us' }).list(), { clients: all, requests });
  });
}

for (const [operation, given, verdict, message] of [
  ['discovery', answer(404, '<html>no backend</html>'), 'realm ProviderUnavailable', /answers 404\. Check url/],
  ['list', answer(200, '<html>log in</html>'), 'realm ProviderUnavailable', /answers with no JSON/],
  ['list', answer(403, { error: 'HTTP 403 Forbidden' }), 'realm RightMissing', /manage-clients/],
  ['list', answer(403, { error: 'forbidden' }), 'realm ProviderUnavailable', /set adminUrl/],
  ['update', answer(403, '<html>blocked</html>'), 'client ProviderUnavailable', /proxy or a firewall/],
  ['list', answer(302), 'realm ProviderUnavailable', /Check url/],
  ['discovery', answer(403, { error_description: 'HTTPS required' }), 'realm LoginRefused', /HTTPS required/],
  ['create', answer(503, {}, 7), 'realm ClientPending', /slows down/],
  ['create', answer(503), 'realm ProviderUnavailable', /tries again/],
  ['create', answer(500, { error: 'unknown_error' }), 'client ProviderUnavailable', /500 unknown_error\. Its log/],
  ['update', answer(404, { error: 'Could not find client' }), 'client ClientPending', /tries again/],
  [
    'create',
    answer(400, { errorMessage: `no\n\u001b[31m${'way '.repeat(200)}` }),
    'client ClientRefused',
    /^[ -~]{1,360}….* Check/,
  ],
] as const) {
  test(`${operation} answered with ${given.status} is ${verdict}`, () => {
    assert.throws(
      () => successOf(operation, given),
      (error) => {
        const failure = failureOf(error, { registrar, provider });
        assert.match(failure.message, message);
        return `${failure.scope} ${failure.reason}` === verdict;
      },
    );
  });
}

test('a server that calls itself like the API server gets no token of the operator', async () => {
  const { request } = createSession({
    registrar,
    send: async () => answer(200, { issuer: 'https://kubernetes.default.svc.cluster.local' }),
    monotonicMs: () => 0,
    readCredentials: () => assert.fail('it has no Secret'),
    accountToken: () => assert.fail('a token was requested'),
  });
  await assert.rejects(request('list', 'GET', '/clients'), /does not describe itself as a realm/);
});
