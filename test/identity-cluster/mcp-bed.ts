/** MCP servers behind the sidecar's rules, in a realm whose login client `prepare-realm` made and whose scopes the operator made. */

import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import path from 'node:path';
import { createInterface } from 'node:readline';
import { text } from 'node:stream/consumers';
import type { TestContext } from 'node:test';
import { McpServer } from '@modelcontextprotocol/sdk/server/mcp.js';
import { StreamableHTTPServerTransport } from '@modelcontextprotocol/sdk/server/streamableHttp.js';
import type { Transport } from '@modelcontextprotocol/sdk/shared/transport.js';
import { parse } from 'yaml';
import { annotations } from '../../runtime/api/names.ts';
import { sidecarLevel } from '../../runtime/api/sidecar-stream.ts';
import { textAt } from '../../runtime/cli/prepare-realm/keycloak.ts';
import { wantedSettingsIn } from '../../runtime/config/injection/wanted-settings.ts';
import { systemClock } from '../../runtime/process/clock.ts';
import { createHealth } from '../../runtime/process/health.ts';
import { proxySettings } from '../../runtime/sidecar/settings.ts';
import { openTraffic } from '../../runtime/sidecar/traffic.ts';
import { offlineSdkVariables } from '../lab/python.ts';
import { cli } from '../runtime/cli/run-cli.ts';
import { layers } from '../runtime/features/injection/fixtures.ts';
import { listening, noSignal, telemetry, tempDir } from '../runtime/process/fixtures.ts';
import { head } from '../sidecar-keycloak/bed.ts';
import { eventually } from '../support/engine-bed.ts';
import { realm, type Scenario, scenario } from './bed.ts';
import { audiencesOf } from './realm.ts';
import { keycloak, plane } from './server.ts';

const person = { username: 'reader', password: 'reader' };
let personCreated: Promise<unknown> | undefined;

/** Runs `prepare-realm --mcp-client`, gives the operator the registrar that it prints, and enrols an agent and two tools. */
export async function mcpScenario(t: TestContext, namespace: string) {
  const it = await scenario(t, namespace, { isIdle: true });
  const adminFile = path.join(tempDir(t), 'secret');
  writeFileSync(adminFile, await makeAdministrator(namespace));
  const prepare = (...flags: readonly string[]) =>
    cli([
      'prepare-realm',
      `--url=${it.address.url}`,
      `--realm=${realm.name}`,
      `--kubeconfig=${plane.kubeconfigPath}`,
      `--admin-client=${namespace}`,
      `--admin-password-file=${adminFile}`,
      '--mcp-client',
      ...flags,
    ]);
  const prepared = await prepare('--apply');
  assert.equal(prepared.code, 0, prepared.err);
  const portal = await keycloak.admin.createClient(realm.name, { id: `${namespace}-portal` });
  const registrar = { ...parse(prepared.out).oauthClients.registrars[0], userClients: [portal.id] };
  await (personCreated ??= createPerson());
  await it.configure({ registrar });
  await it.start();
  await it.enrol('weather');
  await it.enrol('notes', { spec: { type: 'tool', identity: { toolLogin: true } } });
  await it.enrol('vault', { spec: { type: 'tool' } });
  for (const name of ['weather', 'notes', 'vault']) await it.untilRegistered(name);
  const servers = {
    weather: await serve(t, it, 'weather'),
    notes: await serve(t, it, 'notes'),
    vault: await serve(t, it, 'vault'),
  };

  /** Each token that reached the server is good there and nowhere else, and there were two: the login's and a refreshed one. */
  async function assertOwnTokens(name: keyof typeof servers): Promise<void> {
    const tokens = servers[name].takeTokens();
    assert.equal(tokens.length, 2, `${name} saw a token and its successor`);
    for (const token of tokens) {
      assert.deepEqual(audiencesOf(token), [`${namespace}/${name}`]);
      for (const [other, { reasonFor }] of Object.entries(servers))
        assert.equal(await reasonFor(token), other === name ? 'token' : 'audience');
    }
  }

  return { ...it, prepare, portal, servers, assertOwnTokens };
}

function createPerson(): Promise<unknown> {
  const profile = { username: person.username, email: 'reader@example.com', firstName: 'A', lastName: 'Reader' };
  const credentials = [{ type: 'password', value: person.password }];
  return realm.request('POST', '/users', { ...profile, enabled: true, credentials });
}

async function makeAdministrator(id: string): Promise<string> {
  const master = (method: string, at: string, body?: unknown) =>
    keycloak.admin.request(method, `/realms/master${at}`, body);
  const { secret } = await keycloak.admin.createClient('master', { id });
  const [client] = (await master('GET', `/clients?clientId=${id}`)) as readonly unknown[];
  const user = textAt(await master('GET', `/clients/${textAt(client, 'id')}/service-account-user`), 'id');
  await master('POST', `/users/${user}/role-mappings/realm`, [await master('GET', '/roles/admin')]);
  return secret;
}

/** The rules get the settings that the operator would send the workload's pods. The server answers each decision as Envoy does. */
async function serve(t: TestContext, it: Scenario, name: string) {
  const runtime = await it.runtime(name);
  const pod = { metadata: { namespace: it.namespace, annotations: { [annotations.settings]: '{}' } } };
  const wanted = wantedSettingsIn(layers({}, { identity: it.address, mtls: { mode: 'disabled' } }), runtime, {
    pod,
    level: sidecarLevel,
  });
  assert.ok('body' in wanted);
  const settings = proxySettings({
    HEALTH_PORT: '1',
    INBOUND_PORT: '1',
    OUTBOUND_PORT: '1',
    ADMIN_PORT: '1',
    POD_NAMESPACE: it.namespace,
    POD_NAME: name,
    CLIENT_ID: runtime.status?.identity?.clientId,
    ...wanted.body,
  });
  const health = createHealth();
  const traffic = await openTraffic(settings, { ...telemetry(), clock: systemClock, health, identity: undefined });
  t.after(() => {
    health.stop();
    return traffic.close();
  });
  const tokens = new Set<string>();

  async function answer(request: IncomingMessage, response: ServerResponse): Promise<unknown> {
    const { method = '', url = '', headers } = request;
    const sent = { ...head('inbound', headers.host ?? '', headers as Record<string, string>), method, path: url };
    const decision = await traffic.rules.inbound(sent, noSignal);
    if (decision.kind === 'refuse') return response.writeHead(decision.status, decision.headers).end();
    if (decision.answer !== undefined)
      return response.writeHead(200, { 'content-type': 'application/json' }).end(JSON.stringify(decision.answer.body));
    if (method !== 'POST') return response.writeHead(url === '/mcp' ? 405 : 404).end();
    tokens.add(headers.authorization?.replace('Bearer ', '') ?? '');
    const server = new McpServer({ name, version: '1' });
    const greeting = `${name} greets ${decision.facts?.bearer?.user?.name}`;
    server.registerTool('greet', {}, () => ({ content: [{ type: 'text', text: greeting }] }));
    const transport = new StreamableHTTPServerTransport({ enableJsonResponse: true });
    await server.connect(transport as Transport);
    return transport.handleRequest(request, response);
  }

  const port = await listening(
    t,
    createServer((request, response) => void answer(request, response)),
  );
  return {
    url: `http://127.0.0.1:${port}/mcp`,
    /** The tokens that have reached the application since the last time. */
    takeTokens: (): readonly string[] => {
      const seen = [...tokens];
      tokens.clear();
      return seen;
    },
    reasonFor: async (token: string) =>
      (await traffic.rules.inbound(head('inbound', name, { authorization: `Bearer ${token}` }), noSignal)).reason,
  };
}

/** Follows redirects and fills in Keycloak's form as a person would. It keeps its cookies, so a second login needs no password. */
export function createBrowser() {
  const cookies = new Map<string, string>();

  /** Returns the address to which Keycloak sends the browser back, without going there. */
  async function logIn(url: string, form?: URLSearchParams): Promise<URL> {
    const headers = { cookie: [...cookies.values()].join('; ') };
    const page = await fetch(url, { headers, redirect: 'manual', ...(form && { method: 'POST', body: form }) });
    for (const [cookie = ''] of page.headers.getSetCookie().map((each) => each.split(';')))
      cookies.set(cookie.split('=')[0] ?? '', cookie);
    const [html, location] = [await page.text(), page.headers.get('location')];
    if (location !== null) return location.includes('/realms/agents/') ? logIn(location) : new URL(location);
    const action = /<form id="kc-form-login"[^>]* action="([^"]+)"/.exec(html)?.[1];
    if (action === undefined || form !== undefined)
      throw new Error(`Keycloak answers ${page.status}: ${/class="instruction">([^<]*)/.exec(html)?.[1] ?? html}`);
    return logIn(action.replaceAll('&amp;', '&'), new URLSearchParams(person));
  }

  return { logIn };
}

/** Runs a client that prints `open URL` for the browser, and returns its other lines. */
export async function runWithBrowser(t: TestContext, [program = '', ...parameters]: readonly string[]) {
  const child = spawn(program, parameters, { env: { ...process.env, ...offlineSdkVariables }, signal: t.signal });
  const [exited, errors] = [once(child, 'exit'), text(child.stderr)];
  const browser = createBrowser();
  const lines: string[] = [];
  for await (const line of createInterface({ input: child.stdout })) {
    const back = line.startsWith('open ') ? await browser.logIn(line.slice('open '.length)) : undefined;
    if (back === undefined) lines.push(line);
    // A client may start to listen only after it has opened the browser.
    else await eventually(async () => void (await (await fetch(back)).text()));
  }
  assert.equal((await exited)[0], 0, await errors);
  return lines;
}
