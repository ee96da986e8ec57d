// The users of a lab's Keycloak, and their tokens.
import { exclusively } from '../exclusive.ts';
import { labDir } from '../locations.ts';
import type { Report } from '../progress.ts';
import type { KeycloakAdmin } from './admin.ts';
import { type AgentsRealm, agentsRealm, applicationClient, defaultUser, realm } from './agents-realm.ts';
import { ensureLabKeycloak } from './lab-keycloak.ts';

/** How long a session lasts in the lab, idle or not. Keycloak exchanges a token only while its session lasts. */
export const sessionSeconds = 10 * 3600;

const defaultTokenSeconds = 3600;

export interface TokenOptions {
  /** Created if needed. Default: alice. */
  readonly user?: string;
  /** The token's lifetime, at most `sessionSeconds`. Default: an hour. */
  readonly seconds?: number;
}

/** Creates the realm and the user if needed, and makes sessions last as long as any token of the lab. */
export async function labRealm(admin: KeycloakAdmin, user: string = defaultUser): Promise<AgentsRealm> {
  const made = await agentsRealm(admin, defaultTokenSeconds, user);
  const sessions = { ssoSessionIdleTimeout: sessionSeconds, ssoSessionMaxLifespan: sessionSeconds };
  await admin.request('PUT', `/realms/${realm}`, sessions);
  return made;
}

/**
 * Returns a token for a user. If the operator has not registered a client for the audience, a scope is created for it
 * first.
 */
export async function labToken(
  lab: string,
  audience: string,
  report: Report,
  { user, seconds }: TokenOptions = {},
): Promise<string> {
  const admin = await ensureLabKeycloak(lab, report);
  // The lifetime is a setting of the client that all users share, so commands take turns.
  return exclusively(
    `token ${labDir(lab)}`,
    () => {},
    async () => {
      const users = await labRealm(admin, user);
      if (seconds === undefined) return tokenFor(users, audience);
      await setTokenLifetime(admin, seconds);
      try {
        return await tokenFor(users, audience);
      } finally {
        await setTokenLifetime(admin, defaultTokenSeconds);
      }
    },
  );
}

async function tokenFor(users: AgentsRealm, audience: string): Promise<string> {
  const token = await users.agentToken(audience);
  if (token !== undefined) return token;
  await users.allowAudience(audience);
  return users.userToken(audience);
}

async function setTokenLifetime(admin: KeycloakAdmin, seconds: number): Promise<void> {
  const clients = `/realms/${realm}/clients`;
  const [{ id }] = (await admin.request('GET', `${clients}?clientId=${applicationClient}`)) as [{ id: string }];
  await admin.request('PUT', `${clients}/${id}`, { attributes: { 'access.token.lifespan': String(seconds) } });
}
