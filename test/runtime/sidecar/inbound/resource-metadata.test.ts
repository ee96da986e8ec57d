/** Tests the OAuth protected resource metadata (RFC 9728), and the link to it in a 401 response. */

import assert from 'node:assert/strict';
import test from 'node:test';
import * as fc from 'fast-check';
import { noSignal } from '../../process/fixtures.ts';
import { bed } from './bed.ts';
import { bearer, type HeadSpec, head, issuer } from './fixtures.ts';

const wellKnown = '/.well-known/oauth-protected-resource';
const serving = await bed({ servesMetadata: true, namespace: 'team1' });

async function challengeOf(spec: HeadSpec, { decide } = serving) {
  const decision = await decide(head(spec), noSignal);
  return decision.kind === 'refuse' ? decision.headers?.['www-authenticate'] : undefined;
}

async function answerTo(spec: HeadSpec, { decide } = serving) {
  const decision = await decide(head(spec), noSignal);
  return decision.kind === 'pass' ? decision.answer : undefined;
}

const resources = [
  'https://weather.example/mcp',
  'https://weather.example',
  'https://weather.example:8443/a/b/',
  'http://weather.example:8080/mcp',
  'http://weather/mcp',
  'https://weather.team1.example/mcp',
  'http://weather.team1/mcp',
  'http://weather.team1:8000/mcp',
  'http://weather-0.weather.team1.svc/mcp',
  'http://weather.team1.svc.corp.example/mcp',
  'http://weather.team1.svc.cluster.local/mcp',
  'http://weather.localhost/mcp',
  'http://10.0.0.7/mcp',
  'http://[fd00::7]/mcp',
];

for (const resource of resources) {
  test(`a 401 at ${resource} leads to a document about that URL`, async () => {
    const { host: authority, pathname, origin } = new URL(resource);
    const path = wellKnown + resource.slice(origin.length);
    const challenge = await challengeOf({ authority, path: `${pathname}?key=1` });
    assert.equal(challenge, `Bearer realm="rossoctl", resource_metadata="${origin}${path}"`);
    assert.deepEqual(await answerTo({ authority, path }), {
      body: { resource, authorization_servers: [issuer], bearer_methods_supported: ['header'] },
      headers: { 'cache-control': 'no-store' },
    });
  });
}

const forwarded = [
  ['weather.example:8080', 'https', 'https'],
  ['weather.team1', 'HTTPS, http', 'https'],
  ['weather.example', 'http', 'http'],
  ['weather.example', 'javascript', 'https'],
] as const;

for (const [authority, said, scheme] of forwarded) {
  test(`X-Forwarded-Proto: ${said} at ${authority} gives ${scheme}`, async () => {
    const headers = { 'x-forwarded-proto': said };
    const origin = `${scheme}://${authority}`;
    const challenge = await challengeOf({ authority, path: '/', headers });
    assert.equal(challenge, `Bearer realm="rossoctl", resource_metadata="${origin}${wellKnown}"`);
    assert.partialDeepStrictEqual(await answerTo({ authority, path: wellKnown, headers }), {
      body: { resource: origin },
    });
  });
}

test('every 401 and the document name the login scopes, and a 400 does not', async () => {
  const loginScopes = ['api://notes/use', 'openid'];
  const scoped = await bed({ servesMetadata: true, loginScopes });
  const scope = /, scope="api:\/\/notes\/use openid"/;
  assert.match((await challengeOf({}, scoped)) ?? '', scope);
  assert.match((await challengeOf({ headers: bearer('a.b.c') }, scoped)) ?? '', scope);
  assert.doesNotMatch((await challengeOf({ path: '/a%2Fb' }, scoped)) ?? '', scope);
  assert.partialDeepStrictEqual(await answerTo({ path: wellKnown }, scoped), {
    body: { scopes_supported: loginScopes },
  });
});

test('the 401 for an invalid token also links to the metadata', async () => {
  assert.match(
    (await challengeOf({ headers: bearer('a.b.c') })) ?? '',
    /resource_metadata="[^"]+", error="invalid_token"/,
  );
});

test('a caller cannot inject text into the challenge through its host or path', async () => {
  const text = fc.string({ unit: fc.constantFrom(...'a.:/@"\\, =%2?[]é\r'.split('')) });
  await fc.assert(
    fc.asyncProperty(fc.oneof(text, fc.constant('weather')), text, async (authority, path) => {
      const challenge = (await challengeOf({ authority, path: `/${path}` })) ?? '';
      const forms =
        /^Bearer realm="rossoctl"(?:$|, error="invalid_request"|, resource_metadata="https?:\/\/[^@/"]+\/[^"\\\s,?]+"$)/;
      assert.match(challenge, forms);
    }),
  );
});

test('other methods and neighbouring paths are not answered', async () => {
  assert.equal(await answerTo({ path: wellKnown, method: 'POST' }), undefined);
  assert.equal(await answerTo({ path: `${wellKnown}s` }), undefined);
});

test('web pages may read the metadata if they may call the agent', async () => {
  const answer = await answerTo({ path: wellKnown }, await bed({ servesMetadata: true, allowsPreflights: true }));
  assert.equal(answer?.headers['access-control-allow-origin'], '*');
});

test('with resourceMetadata: application the path reaches the application, and the 401 names no address', async () => {
  const own = await bed({ loginScopes: ['notes'] });
  assert.equal(await own.ask({ path: wellKnown }), 'bypass');
  assert.equal(await challengeOf({}, own), 'Bearer realm="rossoctl"');
});
