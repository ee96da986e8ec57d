/**
 * The steps for `--mcp-client`, which set up the public client through which editors and desktop apps log in to agents
 * and tools. The file also has the settings that users paste into those apps.
 */

import { member } from '../../encoding/json.ts';
import { findClient, findClientPath } from './client-steps.ts';
import { type Keycloak, listOf } from './keycloak.ts';
import { differences } from './realm-steps.ts';
import { differs, missing, ok, type Step } from './step.ts';

export const mcpClient = 'rossoctl-mcp';

/** Keycloak ignores the port of a loopback address, as RFC 8252 asks. Each app has its own callback path. */
const loopbackUris: readonly string[] = ['http://127.0.0.1/*', 'http://localhost/*', 'http://[::1]/*'];

const fields = {
  protocol: 'openid-connect',
  enabled: true,
  publicClient: true,
  standardFlowEnabled: true,
  implicitFlowEnabled: false,
  directAccessGrantsEnabled: false,
  // With full scope, a token would have the audience of every client in which the user has a role.
  fullScopeAllowed: false,
} as const;

const attributes = { 'pkce.code.challenge.method': 'S256' } as const;

/** An existing client gets the redirect URIs that it lacks, and keeps those that it has. */
export async function mcpClientSteps(
  keycloak: Keycloak,
  redirectUris: readonly string[],
  hasRealm: boolean,
): Promise<readonly Step[]> {
  const name = `public client ${mcpClient}`;
  const found = hasRealm ? await findClient(keycloak, mcpClient) : undefined;
  const wrong = [...differences(found, fields), ...differences(member(found, 'attributes'), attributes)];
  if (found !== undefined && wrong.length > 0) return [differs(`${name}: ${wrong.join('; ')}. Correct or delete it`)];
  const present = listOf(member(found, 'redirectUris'));
  return [
    found === undefined ? missing(name, () => create(keycloak)) : ok(name),
    ...redirectUris.map((uri) => {
      const what = `redirect URI ${uri} of ${mcpClient}`;
      return present.includes(uri) ? ok(what) : missing(what, () => addRedirectUri(keycloak, uri));
    }),
  ];
}

function create(keycloak: Keycloak): Promise<unknown> {
  return keycloak.realm('POST', '/clients', {
    ...fields,
    clientId: mcpClient,
    description: 'Editors and other MCP clients log in to agents and tools with it',
    attributes,
    redirectUris: loopbackUris,
    // Keycloak would otherwise allow the origins of the redirect URIs.
    webOrigins: [],
    // The realm's default scopes may add audiences.
    defaultClientScopes: ['basic', 'profile', 'email', 'roles'],
    // MCP clients ask for this scope because the realm lists it, and Keycloak refuses a login with a scope that is not linked.
    optionalClientScopes: ['offline_access'],
  });
}

async function addRedirectUri(keycloak: Keycloak, uri: string): Promise<unknown> {
  const path = await findClientPath(keycloak, mcpClient);
  const present = listOf(member(await keycloak.realm('GET', path), 'redirectUris'));
  return keycloak.realm('PUT', path, { clientId: mcpClient, redirectUris: [...new Set([...present, uri])] });
}

/** Returns the lines that tell the user how to configure each app. */
export function mcpClientAdvice(): readonly string[] {
  const id = JSON.stringify(mcpClient);
  return [
    'once those settings are installed, people log in like this, where URL is the MCP endpoint of an agent or a tool:',
    `  VS Code, in .vscode/mcp.json:  {"servers": {"NAME": {"type": "http", "url": "URL", "oauth": {"clientId": ${id}}}}}`,
    `  Cursor, in .cursor/mcp.json:   {"mcpServers": {"NAME": {"url": "URL", "auth": {"CLIENT_ID": ${id}}}}}`,
    `  Claude Code:                   claude mcp add --transport http --client-id ${mcpClient} --callback-port 8765 NAME URL`,
    `  any other app:                 the client ID ${mcpClient}, with no secret and no scope`,
    'a tool also needs spec.identity.toolLogin: true in its AgentRuntime, which lets every user of the realm call it',
  ];
}
