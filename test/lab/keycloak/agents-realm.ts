// Sets up the Keycloak realm for a cluster's agents. It contains their clients, the token audiences, the users, and the
// application through which users log in.
import type { ClientCredentials, KeycloakAdmin } from './admin.ts';

export const realm = 'agents';

/** The client through which users log in. */
export const applicationClient = 'application';

export const defaultUser = 'alice';

export const passwordOf = (user: string): string => `${user}-password`;

export interface AgentsRealm {
  /**
   * Creates a client that may exchange tokens for these tools. Tokens meant for the agent have its ID as their
   * audience.
   */
  createAgent(id: string, tools: readonly string[]): Promise<ClientCredentials>;
  /** An audience that agents ask for by the scope `<tool>-aud`. */
  createTool(tool: string): Promise<void>;
  /** The user's application may ask for tokens with this audience. */
  allowAudience(audience: string): Promise<void>;
  /** Returns a new token for the user. `audience` is optional, and must have been allowed before. */
  readonly userToken: (audience?: string) => Promise<string>;
  /**
   * Returns a user token with the scope that the operator created for an agent's client, or undefined if the
   * application does not have that scope.
   */
  readonly agentToken: (clientId: string) => Promise<string | undefined>;
  /** The subject of the user's tokens. */
  readonly userId: string;
}

const scopeFor = (audience: string): string => `for-${audience.replaceAll(/[^\w.-]/g, '-')}`;

/**
 * Creates the missing parts of the realm, including the user. `tokenSeconds` is the lifetime of users' tokens in a new
 * realm.
 */
export async function agentsRealm(
  admin: KeycloakAdmin,
  tokenSeconds = 300,
  username = defaultUser,
): Promise<AgentsRealm> {
  const user = { username, password: passwordOf(username) };
  await admin.createRealm(realm);
  const application = await admin.createClient(realm, {
    id: applicationClient,
    tokenSeconds,
    fields: { directAccessGrantsEnabled: true },
  });
  const allowAudience = async (audience: string): Promise<void> => {
    await admin.createAudienceScope(realm, scopeFor(audience), audience);
    await admin.allowScope(realm, application.id, scopeFor(audience));
  };
  const token = (scope: string | undefined) =>
    admin.token(realm, application, { grant_type: 'password', ...user, ...(scope === undefined ? {} : { scope }) });
  return {
    createTool: async (tool) => {
      await admin.createAudienceScope(realm, `${tool}-aud`, tool);
      await admin.createClient(realm, { id: tool });
    },
    createAgent: async (id, tools) => {
      await allowAudience(id);
      return admin.createClient(realm, { id, mayExchange: true, optionalScopes: tools.map((tool) => `${tool}-aud`) });
    },
    allowAudience,
    userToken: (audience) => token(audience === undefined ? undefined : scopeFor(audience)),
    agentToken: async (clientId) => {
      const scope = await registeredScope(admin, application.id, clientId);
      return scope === undefined ? undefined : token(scope);
    },
    userId: await makeUser(admin, username),
  };
}

interface Scope {
  readonly name: string;
  readonly protocolMappers?: readonly { readonly config: Readonly<Record<string, string>> }[];
}

async function registeredScope(admin: KeycloakAdmin, application: string, clientId: string) {
  const found = await admin.request('GET', `/realms/${realm}/clients?clientId=${application}`);
  const [client] = found as readonly { readonly optionalClientScopes: readonly string[] }[];
  const scopes = (await admin.request('GET', `/realms/${realm}/client-scopes`)) as readonly Scope[];
  return scopes.find(
    ({ name, protocolMappers = [] }) =>
      client?.optionalClientScopes.includes(name) === true &&
      protocolMappers.some(({ config }) => config['included.client.audience'] === clientId),
  )?.name;
}

/** Creates the user unless it exists, and returns its id. */
export async function makeUser(admin: KeycloakAdmin, username: string): Promise<string> {
  const find = async (): Promise<string | undefined> => {
    const found = await admin.request('GET', `/realms/${realm}/users?username=${username}&exact=true`);
    return (found as readonly { readonly id: string }[])[0]?.id;
  };
  const existing = await find();
  if (existing !== undefined) return existing;
  await admin.request('POST', `/realms/${realm}/users`, {
    username,
    enabled: true,
    email: `${username}@example.test`,
    emailVerified: true,
    firstName: `${username.charAt(0).toUpperCase()}${username.slice(1)}`,
    lastName: 'Example',
    credentials: [{ type: 'password', value: passwordOf(username) }],
  });
  const made = await find();
  if (made === undefined) throw new Error(`Keycloak has no user ${username}`);
  return made;
}
