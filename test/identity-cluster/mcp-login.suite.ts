/** The official MCP clients log in to an agent and to a tool, knowing only its URL and the client that `prepare-realm` made. */

import assert from 'node:assert/strict';
import path from 'node:path';
import { test } from 'node:test';
import { type OAuthClientProvider, UnauthorizedError } from '@modelcontextprotocol/sdk/client/auth.js';
import { Client } from '@modelcontextprotocol/sdk/client/index.js';
import { StreamableHTTPClientTransport } from '@modelcontextprotocol/sdk/client/streamableHttp.js';
import type { OAuthTokens } from '@modelcontextprotocol/sdk/shared/auth.js';
import type { Transport } from '@modelcontextprotocol/sdk/shared/transport.js';
import { decodeJwt } from 'jose';
import { pythonWith } from '../lab/python.ts';
import { eventually } from '../support/engine-bed.ts';
import { realm } from './bed.ts';
import { createBrowser, mcpScenario, runWithBrowser } from './mcp-bed.ts';
import { audiencesOf, bySecret, tokenFrom } from './realm.ts';
import { keycloak } from './server.ts';

/** Never called: the test reads the redirect. */
const redirectUrl = 'http://127.0.0.1:33418/';

async function logInWithTypeScript(url: string, browser: ReturnType<typeof createBrowser>, furtherScope?: string) {
  const kept: { login?: URL; verifier?: string; tokens?: OAuthTokens } = {};
  const authProvider: OAuthClientProvider = {
    redirectUrl,
    clientMetadata: { redirect_uris: [redirectUrl] },
    clientInformation: () => ({ client_id: 'rossoctl-mcp' }),
    tokens: () => kept.tokens,
    saveTokens: (tokens) => void (kept.tokens = tokens),
    redirectToAuthorization: (login) => void (kept.login = login),
    saveCodeVerifier: (verifier) => void (kept.verifier = verifier),
    codeVerifier: () => kept.verifier ?? '',
  };
  const newTransport = () => new StreamableHTTPClientTransport(new URL(url), { authProvider });
  async function greet(transport = newTransport()) {
    const client = new Client({ name: 'editor', version: '1' });
    await client.connect(transport as Transport);
    const { content } = await client.callTool({ name: 'greet' });
    await client.close();
    return content;
  }
  const first = newTransport();
  await assert.rejects(greet(first), UnauthorizedError);
  if (furtherScope) kept.login?.searchParams.set('scope', `${kept.login.searchParams.get('scope')} ${furtherScope}`);
  const back = await browser.logIn(String(kept.login));
  await first.finishAuth(back.searchParams.get('code') ?? assert.fail(back.href));
  return {
    scope: kept.login?.searchParams.get('scope'),
    greet,
    /** The next call gets a 401, as with an expired token. */
    spoilToken: () => void (kept.tokens &&= { ...kept.tokens, access_token: 'spoilt' }),
  };
}

test('MCP clients log in with the client of prepare-realm and the scopes of the operator', async (t) => {
  const it = await mcpScenario(t, 'mcp');
  const { servers } = it;
  const open = ['weather', 'notes'] as const;
  const scopeOf = async (name: string) => (await it.runtime(name)).status?.identity?.loginScope;
  const challengeOf = async (url: string) => (await fetch(url, { method: 'POST' })).headers.get('www-authenticate');
  const pkce = { code_challenge_method: 'S256', code_challenge: 'a'.repeat(43) };
  const logIn = (asked: Readonly<Record<string, string>>) => {
    const query = new URLSearchParams({
      client_id: 'rossoctl-mcp',
      response_type: 'code',
      redirect_uri: redirectUrl,
      ...asked,
    });
    return createBrowser().logIn(`${it.issuer}/protocol/openid-connect/auth?${query.toString()}`);
  };

  await t.test(
    'the TypeScript client gets a token for each one workload, and refreshes it after the other login',
    async () => {
      const browser = createBrowser();
      const sessions = [];
      for (const name of open) sessions.push({ name, ...(await logInWithTypeScript(servers[name].url, browser)) });
      for (const { name, scope, greet, spoilToken } of sessions) {
        const greeting = [{ type: 'text', text: `${name} greets reader` }];
        assert.equal(scope, `agent-mcp-${name}-aud`);
        assert.deepEqual(await greet(), greeting);
        spoilToken();
        assert.deepEqual(await greet(), greeting);
        await it.assertOwnTokens(name);
      }
    },
  );

  await t.test('so does the Python client', async () => {
    const { python } = await pythonWith(path.join(import.meta.dirname, '../../examples/python/requirements.txt'));
    const program = path.join(import.meta.dirname, 'mcp_login.py');
    const lines = await runWithBrowser(t, [python, program, it.issuer, ...open.map((name) => servers[name].url)]);
    assert.deepEqual(
      lines,
      [...open, ...open].map((name) => `${name} greets reader`),
    );
    for (const name of open) await it.assertOwnTokens(name);
  });

  await t.test(
    'the agent can exchange such a token, and so act for the person, also after an offline login',
    async () => {
      await it.defaults({ tokenExchange: { routes: [{ host: 'vault', audience: 'mcp/vault' }] } });
      await it.until('weather', 'AudiencesGranted', 'True Granted');
      for (const furtherScope of [undefined, 'offline_access']) {
        await (await logInWithTypeScript(servers.weather.url, createBrowser(), furtherScope)).greet();
        const [subject = ''] = servers.weather.takeTokens();
        const token = await tokenFrom(it.issuer, await it.secretAuth('weather'), { subject, audience: 'mcp/vault' });
        assert.deepEqual([audiencesOf(token), decodeJwt(token)['preferred_username']], [['mcp/vault'], 'reader']);
      }
    },
  );

  await t.test('a tool without toolLogin has no scope and names none, and its condition says what to set', async () => {
    assert.equal(await scopeOf('vault'), undefined);
    assert.doesNotMatch((await challengeOf(servers.vault.url)) ?? '', /scope=/);
    assert.match(await it.untilRegistered('vault'), /spec\.identity\.toolLogin: true/);
    assert.equal((await logIn({ ...pkce, scope: 'agent-mcp-vault-aud' })).searchParams.get('error'), 'invalid_scope');
  });

  await t.test(
    "a user client's token has a tool's audience only if it asks, even with userScopes: default",
    async () => {
      const ours = async (...scopes: readonly string[]) =>
        audiencesOf(await tokenFrom(it.issuer, bySecret(it.portal), { scopes })).filter((audience) =>
          audience.startsWith('mcp/'),
        );
      assert.deepEqual(await ours(), ['mcp/weather']);
      assert.deepEqual(await ours('agent-mcp-notes-aud'), ['mcp/notes', 'mcp/weather']);
    },
  );

  await t.test('a login needs PKCE and a listed redirect URI, which a second run adds', async () => {
    const editor = { ...pkce, redirect_uri: 'https://editor.example/redirect' };
    assert.equal((await logIn({})).searchParams.get('error'), 'invalid_request');
    await assert.rejects(logIn(editor), /redirect_uri/);
    const added = await it.prepare('--apply', `--redirect-uri=${editor.redirect_uri}`);
    assert.deepEqual(added.err.match(/^created .*/gm), [
      `created  redirect URI ${editor.redirect_uri} of rossoctl-mcp`,
    ]);
    assert.match(added.err, /claude mcp add .* --client-id rossoctl-mcp/);
    for (const redirect_uri of [editor.redirect_uri, 'http://localhost:8787/callback', 'http://[::1]:50000/a/callback'])
      assert.ok((await logIn({ ...pkce, redirect_uri, scope: 'agent-mcp-notes-aud' })).searchParams.has('code'));
  });

  await t.test('anonymous client registration stays closed', async () => {
    const answer = await fetch(`${it.issuer}/clients-registrations/openid-connect`, {
      method: 'POST',
      headers: { 'content-type': 'application/json' },
      body: JSON.stringify({ redirect_uris: [redirectUrl], token_endpoint_auth_method: 'none' }),
    });
    assert.equal(answer.status, 403);
  });

  await t.test('turning toolLogin off removes the scope', async () => {
    await it.edit('notes', { spec: { identity: { toolLogin: false } } });
    await eventually(async () => (await scopeOf('notes')) === undefined);
    assert.equal((await logIn({ ...pkce, scope: 'agent-mcp-notes-aud' })).searchParams.get('error'), 'invalid_scope');
  });

  await t.test("a tool's scope that somebody else made keeps its default link, and is never deleted", async () => {
    await keycloak.admin.createAudienceScope(realm.name, 'agent-mcp-vault-aud', 'mcp/vault');
    await keycloak.admin.createClient(realm.name, { id: 'mcp-older', defaultScopes: ['agent-mcp-vault-aud'] });
    await it.configure({ registrar: { userClients: ['mcp-older'], loginClients: ['rossoctl-mcp'] } });
    await eventually(async () =>
      ((await realm.client('mcp-older')).defaultClientScopes ?? []).includes('agent-mcp-weather-aud'),
    );
    for (const toolLogin of [true, false]) {
      await it.edit('vault', { spec: { identity: { toolLogin } } });
      await eventually(async () => (await scopeOf('vault')) === (toolLogin ? 'agent-mcp-vault-aud' : undefined));
      assert.ok((await realm.client('mcp-older')).defaultClientScopes?.includes('agent-mcp-vault-aud'));
      assert.equal(
        (await realm.client('rossoctl-mcp')).optionalClientScopes?.includes('agent-mcp-vault-aud'),
        toolLogin,
      );
    }
  });

  await t.test('no scope is named while none of the listed clients exists', async () => {
    await it.configure({ registrar: { loginClients: ['absent'] } });
    await eventually(async () => (await scopeOf('weather')) === undefined);
    assert.match(await it.untilRegistered('weather'), /no client absent, which loginClients/);
  });

  await t.test('a client that no longer requires PKCE is reported and left alone', async () => {
    await realm.change('rossoctl-mcp', { attributes: { 'pkce.code.challenge.method': 'plain' } });
    const { code, err } = await it.prepare('--apply');
    assert.equal(code, 1);
    assert.match(err, /^differs +public client rossoctl-mcp: pkce\.code\.challenge\.method is "plain"/m);
  });
});
