/**
 * Finds the Keycloak client that belongs to an identity, either in a listing of the realm or with a search for that one
 * client.
 */

import { isObject } from '../../../encoding/json.ts';
import { type AdminRequest, ProviderError } from '../../../oauth/admin-session.ts';
import type { DesiredClient } from '../provider.ts';
import {
  aliasOf,
  attributeOf,
  attributes,
  federated,
  type KeycloakClient,
  type StatingOptions,
} from './representation.ts';

export interface Directory {
  /** Lists every client that could belong to a workload, and counts the requests that this took. */
  list(): Promise<{ readonly clients: readonly KeycloakClient[]; readonly requests: number }>;
  byId(clientId: string): Promise<KeycloakClient | undefined>;
  /** `knownId` is the ID that the client had when it was last seen. */
  lookUp(desired: DesiredClient, knownId: string | undefined): Promise<KeycloakClient | undefined>;
}

export function createDirectory(request: AdminRequest, by: StatingOptions): Directory {
  const { registrar } = by;
  let pageSize = 200;

  async function search(operation: string, query: Readonly<Record<string, string>>) {
    const found = await request(operation, 'GET', `/clients?${new URLSearchParams(query).toString()}`);
    if (!Array.isArray(found)) throw new Error(`${registrar.url} does not answer with a list of clients`);
    return found.filter((each) => isObject(each) && typeof each['clientId'] === 'string') as readonly KeycloakClient[];
  }

  /** Resolves to undefined if the response was too large. The page size is then reduced for the next request. */
  async function page(query: Readonly<Record<string, string>>, first: number) {
    try {
      return await search('list', { ...query, first: String(first), max: String(pageSize) });
    } catch (error) {
      if (!(error instanceof ProviderError)) throw error;
      // Keycloak releases without federated clients reject a search by the attributes of such clients.
      if (error.status === 400 && 'q' in query) return [];
      if (error.reason !== 'too-large' || pageSize === 1) throw error;
      pageSize = Math.ceil(pageSize / 4);
      return undefined;
    }
  }

  const byId = async (clientId: string) =>
    (await search('read', { clientId })).find((each) => each.clientId === clientId);

  return {
    byId,
    list: async () => {
      const clients = new Map<string, KeycloakClient>();
      let requests = 0;
      const aliases = new Set([registrar.kubernetesAlias, registrar.spiffeAlias]);
      // Keycloak cannot search by our own attributes. So we search for IDs with a slash, which both NAMESPACE/WORKLOAD
      // and SPIFFE IDs have, and for the clients that trust the registrar's identity providers.
      const queries = [
        { search: 'true', clientId: '/' },
        ...[...aliases].map((it) => ({ q: `${attributes.issuerAlias}:${it}` })),
      ];
      for (const query of queries) {
        for (let first = 0, isDone = false; !isDone; requests += 1) {
          const found = await page(query, first);
          for (const client of found ?? []) clients.set(client.id, client);
          first += found?.length ?? 0;
          isDone = found !== undefined && found.length < pageSize;
        }
      }
      return { clients: [...clients.values()], requests };
    },
    lookUp: async (desired, knownId) => {
      const { identity, method, spiffeId } = desired;
      const ids = new Set([knownId ?? identity, identity, ...(method === 'client-secret' ? [spiffeId] : [])]);
      const bySubject = { q: `${attributes.subject}:"${identity}"` };
      const queries = [
        ...(method === 'client-secret' ? [] : [bySubject]),
        ...[...ids].map((clientId) => ({ clientId })),
      ];
      for (const query of queries) {
        const found = indexClients(await search('read', query), by)(desired);
        if (found !== undefined) return found;
      }
      return undefined;
    },
  };
}

/**
 * Returns a function that picks the client for an identity. It prefers the operator's own client, then the client that
 * Keycloak would authenticate the workload as, and then a client that the Go operator created.
 */
export function indexClients(clients: readonly KeycloakClient[], { owner, registrar }: StatingOptions) {
  const enabledLast = clients.toSorted((a, b) => Number(a.enabled === true) - Number(b.enabled === true));
  const index = (keyOf: (client: KeycloakClient) => string | undefined) =>
    new Map(enabledLast.map((client) => [keyOf(client), client]));
  const ours = index((each) => (attributeOf(each, 'owner') === owner ? attributeOf(each, 'identity') : undefined));
  // A disabled client counts too, because creating a new one beside it would let the workload log in again.
  const bySubject = index((each) =>
    each.clientAuthenticatorType === federated
      ? `${attributeOf(each, 'issuerAlias')} ${attributeOf(each, 'subject')}`
      : undefined,
  );
  const byId = index(({ clientId }) => clientId);
  return ({ identity, method, spiffeId }: DesiredClient): KeycloakClient | undefined => {
    if (method !== 'client-secret')
      return ours.get(identity) ?? bySubject.get(`${aliasOf(method, registrar)} ${identity}`) ?? byId.get(identity);
    const earlier = byId.get(spiffeId);
    const isEarlier = earlier?.name === identity && earlier.clientAuthenticatorType === method;
    return ours.get(identity) ?? byId.get(identity) ?? (isEarlier ? earlier : undefined);
  };
}
