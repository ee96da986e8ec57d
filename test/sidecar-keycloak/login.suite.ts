/** The public MCP client finds Keycloak by the sidecar's rules; and what the sidecar records of Keycloak's tokens. */

import assert from 'node:assert/strict';
import { createServer } from 'node:http';
import test, { type TestContext } from 'node:test';
import { type OAuthClientProvider, UnauthorizedError } from '@modelcontextprotocol/sdk/client/auth.js';
import { StreamableHTTPClientTransport } from '@modelcontextprotocol/sdk/client/streamableHttp.js';
import { systemClock } from '../../runtime/process/clock.ts';
import type { Decision } from '../../runtime/sidecar/decision.ts';
import { createClockSkew } from '../../runtime/sidecar/facts/clock-skew.ts';
import { listening, noSignal } from '../runtime/process/fixtures.ts';
import { bearer, head, inbound, outbound, patientClient } from './bed.ts';
import { keycloak, realm } from './server.ts';

const { admin } = keycloak;
/** Never called: the test reads the redirect. */
const redirectUrl = 'http://127.0.0.1/callback';

/** Answers as Envoy does with each decision; `sidecar-envoy/audit.test.ts` shows that. */
async function serveTool(t: TestContext) {
  const { decide } = inbound(t, realm, { servesMetadata: true });
  const decisions: Decision[] = [];
  const server = createServer(({ method = '', url: path = '', headers }, response) => {
    const sent = { ...head('inbound', headers.host ?? '', headers as Record<string, string>), method, path };
    void Promise.resolve(decide(sent, noSignal)).then((decision) => {
      decisions.push(decision);
      if (decision.kind === 'refuse') return response.writeHead(decision.status, decision.headers).end();
      return response.writeHead(decision.answer ? 200 : 202).end(JSON.stringify(decision.answer?.body));
    });
  });
  return { url: new URL(`http://127.0.0.1:${await listening(t, server)}/mcp`), decisions };
}

/** A client that knows its own id, and nothing of the issuer. */
function desktop() {
  const kept: { login?: URL; verifier?: string; tokens?: Awaited<ReturnType<OAuthClientProvider['tokens']>> } = {};
  const provider: OAuthClientProvider = {
    redirectUrl,
    clientMetadata: { redirect_uris: [redirectUrl] },
    clientInformation: () => ({ client_id: 'desktop' }),
    tokens: () => kept.tokens,
    saveTokens: (tokens) => void (kept.tokens = tokens),
    redirectToAuthorization: (url) => void (kept.login = url),
    saveCodeVerifier: (verifier) => void (kept.verifier = verifier),
    codeVerifier: () => kept.verifier ?? '',
  };
  return { provider, kept };
}

/** Fills in the form as a person would, and returns the code. */
async function logIn(url: URL | undefined): Promise<string> {
  const page = await fetch(url ?? '');
  const action = /<form id="kc-form-login"[^>]* action="([^"]+)"/.exec(await page.text())?.[1];
  assert.ok(action !== undefined, "Keycloak's login page");
  const cookie = page.headers
    .getSetCookie()
    .map((each) => each.split(';')[0])
    .join('; ');
  const body = new URLSearchParams({ username: 'alice', password: 'alice' });
  const done = await fetch(action.replaceAll('&amp;', '&'), {
    method: 'POST',
    headers: { cookie },
    body,
    redirect: 'manual',
  });
  await done.body?.cancel();
  return new URL(done.headers.get('location') ?? '').searchParams.get('code') ?? '';
}

test("the public MCP client gets from a bare 401 to Keycloak's login page, and back with a token that names its user", async (t) => {
  const fields = {
    publicClient: true,
    serviceAccountsEnabled: false,
    standardFlowEnabled: true,
    redirectUris: [redirectUrl],
  };
  await admin.createClient(realm.name, { id: 'desktop', defaultScopes: ['agent-aud'], fields });
  const person = { username: 'alice', email: 'alice@example.com', firstName: 'A', lastName: 'L', enabled: true };
  await admin.request('POST', `/realms/${realm.name}/users`, {
    ...person,
    credentials: [{ type: 'password', value: 'alice' }],
  });
  const { url, decisions } = await serveTool(t);
  const { provider, kept } = desktop();
  const transport = new StreamableHTTPClientTransport(url, { authProvider: provider });
  const notify = () => transport.send({ jsonrpc: '2.0', method: 'notifications/roots/list_changed' });

  await assert.rejects(notify(), UnauthorizedError);
  assert.deepEqual(
    decisions.map(({ reason }) => reason),
    ['no-token', 'resource-metadata'],
  );
  assert.equal(kept.login?.searchParams.get('resource'), url.href);
  await transport.finishAuth(await logIn(kept.login));
  await notify();
  const { user, client } = decisions.at(-1)?.facts?.bearer ?? {};
  assert.deepEqual([decisions.at(-1)?.reason, user?.name, client], ['token', 'alice', 'desktop']);
});

test("a client's own token has no user, also after it was narrowed", async (t) => {
  const route = { audience: 'tool-x', scopes: ['tool-aud', 'agent-aud'], noToken: 'client-credentials' };
  await admin.allowScope(realm.name, realm.agent.id, 'agent-aud');
  const sent = await outbound(t, realm, { route }).decision({});
  const { decide } = inbound(t, realm, { audiences: ['tool-x'] });
  const bearerIn = async (headers = {}) => (await decide(head('inbound', 'tool', headers), noSignal)).facts?.bearer;
  assert.deepEqual(await bearerIn(bearer(await admin.token(realm.name, realm.caller))), {
    user: undefined,
    client: 'caller',
  });
  assert.deepEqual(await bearerIn(sent.kind === 'pass' ? sent.set : {}), { user: undefined, client: 'agent-a' });
});

test('Keycloak sends no Date, but a token tells its time', async (t) => {
  const skew = createClockSkew(systemClock);
  const keys = skew.watched(patientClient(t), realm.jwksUrl);
  await keys.ask({ method: 'GET', url: realm.jwksUrl, timeoutMs: 5_000 });
  assert.equal(skew.ms(), undefined);
  const client = skew.watched(patientClient(t), realm.tokenUrl);
  await outbound(t, realm, { client, route: { audience: 'tool-x', scopes: ['tool-aud'] } }).ask(
    await admin.token(realm.name, realm.caller),
  );
  assert.equal(skew.ms(), 0);
});
