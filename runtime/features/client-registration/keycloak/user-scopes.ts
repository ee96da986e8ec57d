/**
 * Manages the client scopes through which people get tokens for a workload. Each scope adds one workload's audience,
 * and is linked to the clients that people log in with: the registrar's `userClients` and `loginClients`.
 */

import type { Registrar } from '../../../config/registrars.ts';
import { sha256Hex } from '../../../encoding/digest.ts';
import type { AdminRequest } from '../../../oauth/admin-session.ts';
import type { DesiredClient, EnsuredClient, OwnClient } from '../provider.ts';
import { partsOfPath } from '../registration.ts';
import type { Directory } from './directory.ts';
import { audienceMapper, audienceOf, type Mapper } from './representation.ts';

type Wanted = Pick<DesiredClient, 'type' | 'allowsToolLogin'>;

export interface UserScopes {
  /** If the client is a tool that people may not log in to, takes its scope away. */
  withdraw(client: OwnClient, wanted: Wanted): Promise<void>;
  /** Does the same as `withdraw`. For any other client, creates its scope and links it to the user clients. */
  ensure(client: OwnClient, wanted: Wanted): Promise<Pick<EnsuredClient, 'notes' | 'loginScope'>>;
  remove(client: OwnClient): Promise<void>;
}

interface Scope {
  readonly id: string;
  readonly name: string;
  readonly description?: string | undefined;
  readonly protocolMappers?: readonly Mapper[];
}

type LinkKind = Registrar['userScopes'];

/** A client through which people log in, with the names of the scopes that are linked to it. */
interface UserClient {
  readonly id: string;
  readonly list: (typeof lists)[number];
  readonly links: Readonly<Record<LinkKind, Set<string>>>;
}

export interface UserScopesOptions {
  readonly request: AdminRequest;
  readonly directory: Directory;
  readonly registrar: Registrar;
  readonly newId: () => string;
}

const lists = ['userClients', 'loginClients'] as const;

/**
 * Matches the names of audience scopes, which the Go operator uses too. Two workloads can map to the same name, so a
 * scope is looked up by its audience instead.
 */
const scopeName = /^agent-.+-aud(-[0-9a-f]{8})?$/;

/**
 * The description marks a tool's scope as the operator's, which it deletes when people may no longer log in to the
 * tool. A scope that a person or the Go operator created is then only unlinked from the `loginClients`.
 */
const descriptions = {
  agent: 'Audience of an agent, kept by rossoctl',
  tool: 'Audience of a tool, kept by rossoctl',
} as const;

const isClosedTool = ({ type, allowsToolLogin }: Wanted): boolean => type === 'tool' && !allowsToolLogin;

const closedToolNote =
  'People cannot log in to this tool with an MCP client; spec.identity.toolLogin: true lets every user of the realm do so.';

/**
 * Reads the scopes and the user clients once, and from then on tracks its own changes in memory. It sends no request if
 * the registrar lists no user or login clients.
 */
export async function readUserScopes(options: UserScopesOptions): Promise<UserScopes> {
  const { request, registrar, newId } = options;
  if (lists.every((list) => registrar[list].length === 0))
    return { ensure: async () => ({ notes: [] }), withdraw: async () => {}, remove: async () => {} };
  const all = (await request('list', 'GET', '/client-scopes')) as unknown as readonly Scope[];
  const names = new Set(all.map(({ name }) => name));
  const byAudience = new Map<string | undefined, Scope>();
  for (const { id, name, description, protocolMappers = [] } of all.filter((each) => scopeName.test(each.name))) {
    if (protocolMappers.length === 1) byAudience.set(protocolMappers.map(audienceOf)[0], { id, name, description });
  }
  const { users, notes } = await readUserClients(options);

  async function create({ clientId, workload }: OwnClient, type: Wanted['type']): Promise<Scope> {
    const { namespace, name: workloadName } = partsOfPath(workload);
    const stem = `agent-${namespace}-${workloadName}`.slice(0, 240);
    const isPlain = stem.length < 240 && !names.has(`${stem}-aud`);
    const name = isPlain ? `${stem}-aud` : `${stem}-aud-${sha256Hex(clientId).slice(0, 8)}`;
    const scope = { id: newId(), name, description: descriptions[type] };
    names.add(name);
    await request('scope', 'POST', '/client-scopes', {
      ...scope,
      protocol: 'openid-connect',
      attributes: { 'include.in.token.scope': 'false', 'display.on.consent.screen': 'false' },
      protocolMappers: [audienceMapper(clientId)],
    });
    byAudience.set(clientId, scope);
    return scope;
  }

  async function remove({ clientId }: OwnClient): Promise<void> {
    const scope = byAudience.get(clientId);
    if (scope === undefined) return;
    await request('scope', 'DELETE', `/client-scopes/${scope.id}`);
    byAudience.delete(clientId);
    for (const set of [names, ...users.flatMap(({ links }) => Object.values(links))]) set.delete(scope.name);
  }

  async function closeTool(client: OwnClient): Promise<void> {
    const scope = byAudience.get(client.clientId);
    if (scope === undefined) return;
    if (scope.description === descriptions.tool) return remove(client);
    for (const user of users.filter(({ list }) => list === 'loginClients')) await link(request, user, scope, undefined);
  }

  return {
    remove,
    withdraw: async (client, wanted) => (isClosedTool(wanted) ? closeTool(client) : undefined),
    ensure: async (client, wanted) => {
      const { type } = wanted;
      if (isClosedTool(wanted)) {
        await closeTool(client);
        return { notes: registrar.loginClients.length > 0 ? [closedToolNote] : [] };
      }
      const scope = byAudience.get(client.clientId) ?? (await create(client, type));
      for (const user of users) await link(request, user, scope, kindFor(user, scope, type, registrar));
      return { notes, loginScope: users.length > 0 ? scope.name : undefined };
    },
  };
}

async function readUserClients({ directory, registrar }: UserScopesOptions) {
  const users: UserClient[] = [];
  const notes: string[] = [];
  for (const list of lists) {
    for (const clientId of registrar[list]) {
      const user = await directory.byId(clientId);
      const links = { default: new Set(user?.defaultClientScopes), optional: new Set(user?.optionalClientScopes) };
      if (user !== undefined) users.push({ id: user.id, list, links });
      else notes.push(`Realm ${registrar.realm} has no client ${clientId}, which ${list} of its registrar names.`);
    }
  }
  return { users, notes };
}

/**
 * A `default` scope is in every token, and an `optional` one only in tokens that request it. The operator never makes a
 * tool's scope a default, but keeps such a link if somebody else made it.
 */
function kindFor({ list, links }: UserClient, { name }: Scope, type: Wanted['type'], registrar: Registrar): LinkKind {
  if (list === 'loginClients') return 'optional';
  if (type === 'agent') return registrar.userScopes;
  return links.default.has(name) ? 'default' : 'optional';
}

/**
 * Links the scope as `kind`, or unlinks it if `kind` is undefined. A link of the other kind is deleted first, because
 * Keycloak would otherwise ignore the new one.
 */
async function link(request: AdminRequest, user: UserClient, scope: Scope, kind: LinkKind | undefined): Promise<void> {
  const pathOf = (of: LinkKind): string => `/clients/${user.id}/${of}-client-scopes/${scope.id}`;
  for (const other of ['default', 'optional'] as const) {
    if (other === kind || !user.links[other].has(scope.name)) continue;
    await request('scope', 'DELETE', pathOf(other));
    user.links[other].delete(scope.name);
  }
  if (kind === undefined || user.links[kind].has(scope.name)) return;
  await request('scope', 'PUT', pathOf(kind));
  user.links[kind].add(scope.name);
}
