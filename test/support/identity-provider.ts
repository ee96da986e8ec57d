/**
 * Starts a real Keycloak for one test, which pods reach through a Service. Its realm contains agents, tools and one
 * user.
 */

import path from 'node:path';
import { credentialFiles, credentialsSecretName } from '../../runtime/api/names.ts';
import type { Client } from '../../runtime/engine/client/client.ts';
import type { ClientCredentials } from '../lab/keycloak/admin.ts';
import { agentsRealm } from '../lab/keycloak/agents-realm.ts';
import { type Keycloak, startKeycloak } from '../lab/keycloak/keycloak.ts';
import { keycloakObjects, providerUrl, publicIssuer } from '../lab/keycloak/lab-keycloak.ts';
import { labDir } from '../lab/locations.ts';
import { applyAll } from './operator-platform.ts';
import type { Written } from './workload-objects.ts';

export { realm } from '../lab/keycloak/agents-realm.ts';
export { providerUrl } from '../lab/keycloak/lab-keycloak.ts';

export interface Members {
  /** The agents' client IDs, in the form that registration uses (`namespace/workload`). */
  readonly agents: readonly string[];
  /** The tools' audiences. A client requests an audience with the scope `<audience>-aud`. */
  readonly tools: readonly string[];
}

export interface ProviderPlace {
  /** The name of the lab. Keycloak can verify this lab's ServiceAccount tokens. */
  readonly name: string;
  /** Where pods reach processes of this machine. */
  readonly hostAddress: string;
  readonly client: Client;
}

/** Starts Keycloak outside the cluster. It runs until `stop()`, and its Service stays until the lab is taken down. */
export async function startProvider({ name, hostAddress, client }: ProviderPlace, members: Members) {
  const trusted = [path.join(labDir(name), 'certificates', 'ca.crt')];
  const keycloak = await startKeycloak({ host: hostAddress, hostname: providerUrl, trusted });
  try {
    const port = Number(new URL(keycloak.url).port);
    await applyAll(client, [publicIssuer, ...keycloakObjects({ address: hostAddress, port })]);
    return { ...keycloak, ...(await realmOf(keycloak, members)) };
  } catch (error) {
    await keycloak.stop();
    throw error;
  }
}

export type Provider = Awaited<ReturnType<typeof startProvider>>;

async function realmOf({ admin }: Pick<Keycloak, 'admin'>, { agents, tools }: Members) {
  // Tokens last an hour, so that they outlive even a slow restart of Keycloak.
  const realm = await agentsRealm(admin, 3600);
  for (const tool of tools) await realm.createTool(tool);
  const clients = new Map<string, ClientCredentials>();
  for (const id of agents) clients.set(id, await realm.createAgent(id, tools));
  return {
    /** An agent's own client. */
    clientOf: (agent: string): ClientCredentials => {
      const client = clients.get(agent);
      if (client === undefined) throw new Error(`${agent} is none of the agents`);
      return client;
    },
    allowAudience: (audience: string) => realm.allowAudience(audience),
    userId: realm.userId,
    userToken: realm.userToken,
  };
}

/** The Secret that holds a workload's OAuth client, as its registration writes it. */
export function credentialsSecret(namespace: string, workload: string, client: ClientCredentials): Written {
  return {
    apiVersion: 'v1',
    kind: 'Secret',
    metadata: { namespace, name: credentialsSecretName(namespace, workload) },
    type: 'Opaque',
    stringData: { [credentialFiles.id]: client.id, [credentialFiles.secret]: client.secret },
  };
}
