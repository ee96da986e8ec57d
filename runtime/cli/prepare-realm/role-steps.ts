/** The steps of `prepare-realm` that make sure that the registrar has the role `manage-clients`, and no other. */

import { isObject, member } from '../../encoding/json.ts';
import { findClient, findClientPath } from './client-steps.ts';
import { type Keycloak, listOf, textAt } from './keycloak.ts';
import { differs, failed, missing, ok, type Step, type StepResult } from './step.ts';

const management = 'realm-management';
const role = 'manage-clients';

/**
 * A token has a role only if both the client's service account and the client's scope have it. The values are for
 * messages.
 */
const grantees = { account: 'for the service account of', scope: 'in the scope of' } as const;
type Grantee = keyof typeof grantees;

export async function roleSteps(keycloak: Keycloak, clientId: string, hasClient: boolean): Promise<readonly Step[]> {
  const paths = hasClient ? await findPaths(keycloak, clientId) : undefined;
  const step = async (grantee: Grantee): Promise<Step> => {
    const name = `role ${role} ${grantees[grantee]} ${clientId}`;
    const held = paths === undefined ? [] : namesOf(await keycloak.list(`${paths[grantee]}/composite`));
    if (held.includes(role)) return ok(name);
    return missing(name, async () => {
      const created = await findPaths(keycloak, clientId);
      await keycloak.realm('POST', created[grantee], [await keycloak.realm('GET', created.role)]);
    });
  };
  const more = paths === undefined ? [] : await findFurtherRoles(keycloak, paths);
  if (more.length === 0) return [await step('account'), await step('scope')];
  return [differs(`client ${clientId} has more roles than ${role}: ${more.join(', ')}. Unassign them`)];
}

/**
 * Checks the roles in an example token that Keycloak generates for the client. This works without logging in as the
 * client.
 */
export async function tokenRoleStep(keycloak: Keycloak, clientId: string): Promise<StepResult> {
  const { client, userId } = await findPaths(keycloak, clientId);
  const token = await keycloak.realm('GET', `${client}/evaluate-scopes/generate-example-access-token?userId=${userId}`);
  if (listOf(member(token, 'resource_access', management, 'roles')).includes(role))
    return ok(`Keycloak's example of a token of ${clientId} has ${role}`);
  return failed(`tokens of ${clientId} lack ${role}; give it the client scope roles, with the mapper "client roles"`);
}

async function findPaths(keycloak: Keycloak, clientId: string) {
  const [client, owner] = await Promise.all([findClientPath(keycloak, clientId), findClientPath(keycloak, management)]);
  // A later Keycloak may return the user's ID with the client instead of serving this path.
  const userId =
    textAt(await findClient(keycloak, clientId), 'serviceAccountUserId') ||
    textAt(await keycloak.realm('GET', `${client}/service-account-user`), 'id');
  return {
    client,
    userId,
    role: `${owner}/roles/${role}`,
    account: `/users/${userId}/role-mappings${owner}`,
    scope: `${client}/scope-mappings${owner}`,
  };
}

/**
 * Returns the registrar's other roles: administrative roles, even inherited ones, and any role that is assigned
 * directly. The realm's default roles are left out, because every user has them.
 */
async function findFurtherRoles(
  keycloak: Keycloak,
  { account, userId }: { readonly account: string; readonly userId: string },
): Promise<readonly string[]> {
  const direct = await keycloak.realm('GET', `/users/${userId}/role-mappings`);
  const byClient = member(direct, 'clientMappings');
  const names = namesOf([
    ...(await keycloak.list(`${account}/composite`)),
    ...listOf(member(direct, 'realmMappings')),
    ...Object.values(isObject(byClient) ? byClient : {}).flatMap((one) => listOf(member(one, 'mappings'))),
  ]);
  return [...new Set(names)].filter((name) => name !== role && !name.startsWith('default-roles-')).toSorted();
}

const namesOf = (roles: readonly unknown[]): readonly string[] => roles.map((one) => textAt(one, 'name'));
