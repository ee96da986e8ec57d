/** The client scopes that put an agent's audience into the tokens of the registrar's `userClients`. */

import type { Registrar } from '../../config/registrars.ts';
import { sha256Hex } from '../../encoding/digest.ts';
import type { AdminRequest } from '../../oauth/admin-session.ts';
import type { OwnClient } from '../provider.ts';
import { partsOfPath } from '../registration.ts';
import type { Directory } from './directory.ts';
import { audienceMapper, audienceOf, type Mapper } from './representation.ts';

export interface UserScopes {
  /** Creates the client's scope and links it. Resolves to sentences on user clients that do not exist. */
  ensure(client: OwnClient): Promise<readonly string[]>;
  remove(client: OwnClient): Promise<void>;
}

interface Scope {
  readonly id: string;
  readonly name: string;
  readonly protocolMappers?: readonly Mapper[];
}

export interface UserScopesOptions {
  readonly request: AdminRequest;
  readonly directory: Directory;
  readonly registrar: Registrar;
  readonly newId: () => string;
}

/** The Go operator's names. Two workloads can give one name, so a scope is found by its audience. */
const scopeName = /^agent-.+-aud(-[0-9a-f]{8})?$/;

/** Reads the scopes and the user clients once, and follows its own changes. Without `userClients` it sends no request. */
export async function readUserScopes({ request, directory, registrar, newId }: UserScopesOptions): Promise<UserScopes> {
  const { userClients, userScopes: kind, realm } = registrar;
  if (userClients.length === 0) return { ensure: async () => [], remove: async () => {} };
  const all = (await request('list', 'GET', '/client-scopes')) as unknown as readonly Scope[];
  const names = new Set(all.map(({ name }) => name));
  const byAudience = new Map<string | undefined, Scope>();
  for (const { id, name, protocolMappers = [] } of all.filter((each) => scopeName.test(each.name))) {
    if (protocolMappers.length === 1) byAudience.set(protocolMappers.map(audienceOf)[0], { id, name });
  }
  const users: { readonly id: string; readonly links: Record<typeof kind, Set<string>> }[] = [];
  const notes: string[] = [];
  for (const clientId of userClients) {
    const user = await directory.byId(clientId);
    const links = { default: new Set(user?.defaultClientScopes), optional: new Set(user?.optionalClientScopes) };
    if (user !== undefined) users.push({ id: user.id, links });
    else notes.push(`Realm ${realm} has no client ${clientId}, which userClients of its registrar names.`);
  }

  async function create({ clientId, workload }: OwnClient): Promise<Scope> {
    const { namespace, name: workloadName } = partsOfPath(workload);
    const stem = `agent-${namespace}-${workloadName}`.slice(0, 240);
    const isPlain = stem.length < 240 && !names.has(`${stem}-aud`);
    const scope = { id: newId(), name: isPlain ? `${stem}-aud` : `${stem}-aud-${sha256Hex(clientId).slice(0, 8)}` };
    names.add(scope.name);
    await request('scope', 'POST', '/client-scopes', {
      ...scope,
      description: 'Audience of an agent, kept by rossoctl',
      protocol: 'openid-connect',
      attributes: { 'include.in.token.scope': 'false', 'display.on.consent.screen': 'false' },
      protocolMappers: [audienceMapper(clientId)],
    });
    byAudience.set(clientId, scope);
    return scope;
  }

  return {
    ensure: async (client) => {
      const { id, name } = byAudience.get(client.clientId) ?? (await create(client));
      const other = kind === 'default' ? 'optional' : 'default';
      for (const { id: user, links } of users.filter((each) => !each.links[kind].has(name))) {
        // Keycloak ignores a link while the other kind exists.
        if (links[other].has(name)) await request('scope', 'DELETE', `/clients/${user}/${other}-client-scopes/${id}`);
        links[other].delete(name);
        await request('scope', 'PUT', `/clients/${user}/${kind}-client-scopes/${id}`);
        links[kind].add(name);
      }
      return notes;
    },
    remove: async ({ clientId }) => {
      const scope = byAudience.get(clientId);
      if (scope === undefined) return;
      await request('scope', 'DELETE', `/client-scopes/${scope.id}`);
      byAudience.delete(clientId);
      for (const set of [names, ...users.flatMap(({ links }) => Object.values(links))]) set.delete(scope.name);
    },
  };
}
