/**
 * Implements `ClientProvider` with Keycloak's admin API: it creates, adopts, corrects and removes clients. The
 * registrar needs only the role `manage-clients`.
 */

import { ProviderError } from '../../../oauth/admin-session.ts';
import { RegistrationFailure } from '../failure.ts';
import type { ClientProvider, DesiredClient, EnsuredClient, EnsureSteps, OwnClient } from '../provider.ts';
import { refuseAdoption, refuseTaken } from './adoption.ts';
import { createSecretChanges, expiryOf, secretAttributes } from './client-secret.ts';
import { createDirectory, indexClients } from './directory.ts';
import { createAccountCheck, refuseDisabled } from './disabled.ts';
import { explainKeycloakError } from './errors.ts';
import {
  attributeOf,
  attributes,
  audienceMapper,
  audienceOf,
  differingFields,
  type KeycloakClient,
  type Mapper,
  mapperChanges,
  ownClient,
  ownMappers,
  type Stated,
  statedFields,
  update,
} from './representation.ts';
import { createSession, type SessionOptions } from './session.ts';
import { readUserScopes, type UserScopes } from './user-scopes.ts';

export interface KeycloakOptions extends SessionOptions {
  /** The value of the attribute that marks a client as belonging to this install. */
  readonly owner: string;
  readonly now: () => Date;
  readonly newId: () => string;
}

/** Keycloak names a client's service account `service-account-ID`, and that name may have at most 255 characters. */
const maxIdLength = 239;

export function createKeycloak(options: KeycloakOptions): ClientProvider {
  const { registrar, owner, now, newId } = options;
  const { request, issuer, registrarId } = createSession(options);
  const directory = createDirectory(request, options);
  /** The client ID of each identity whose adopted client has a different ID. */
  const adoptedIds = new Map<string, string>();
  let scopes: UserScopes | undefined;

  const lookUp = (desired: DesiredClient) => directory.lookUp(desired, adoptedIds.get(desired.identity));
  const isOurs = (client: KeycloakClient | undefined) => attributeOf(client, 'owner') === owner;
  const hasSecret = ({ method, logsIn }: DesiredClient) => logsIn && method === 'client-secret';
  const accountNotes = createAccountCheck(request);

  async function ensure(desired: DesiredClient, steps: EnsureSteps, live: KeycloakClient | undefined) {
    const client = live === undefined ? await create(desired, steps) : await converge(desired, steps, live);
    if (client.clientId !== client.identity) adoptedIds.set(client.identity, client.clientId);
    const scope = await scopes?.ensure(client, desired);
    return { ...client, ...scope, notes: [...client.notes, ...(scope?.notes ?? [])] };
  }

  async function create(desired: DesiredClient, steps: EnsureSteps): Promise<EnsuredClient> {
    const { identity: clientId } = desired;
    if (clientId.length > maxIdLength) {
      const message = `The client ID would have ${clientId.length} characters, and Keycloak allows at most ${maxIdLength}. Shorten the name of the workload or of its ServiceAccount.`;
      throw new RegistrationFailure('ClientIdTooLong', message);
    }
    if (steps.isExpected) steps.correcting([]);
    const secret = hasSecret(desired) ? steps.newSecret() : undefined;
    if (secret !== undefined) await steps.deliver({ clientId, secret }, true);
    const fields = statedFields(desired, undefined, options);
    const stated = {
      ...fields,
      attributes: { ...fields.attributes, ...secretAttributes(now(), desired.rotationRequest) },
    };
    const audiences = desired.logsIn ? desired.audiences : [];
    try {
      await request('create', 'POST', '/clients', {
        ...stated,
        enabled: true,
        secret,
        protocolMappers: audiences.map(audienceMapper),
      });
    } catch (error) {
      const other = error instanceof ProviderError && error.status === 409 ? await lookUp(desired) : undefined;
      if (other === undefined) throw error;
      return converge(desired, steps, other);
    }
    return ensured(stated, audiences, secret);
  }

  /** Adopts or corrects the existing client `live`. */
  async function converge(desired: DesiredClient, steps: EnsureSteps, live: KeycloakClient): Promise<EnsuredClient> {
    refuseTaken(live, desired, owner);
    if (!isOurs(live)) refuseAdoption(live, desired, registrar, registrarId());
    const withdrawn = isOurs(live) ? await withdraw(desired, live) : [];
    refuseDisabled(live, registrar.realm);
    const fields = statedFields(desired, live, options);
    const { clientId } = fields;
    const secret = hasSecret(desired) ? live.secret || steps.newSecret() : undefined;
    if (secret !== undefined) await steps.deliver({ clientId, secret }, false);
    const since = attributeOf(live, 'secretSince') ?? now().toISOString();
    const stated = { ...fields, attributes: { ...fields.attributes, [attributes.secretSince]: since } };
    const held = ownMappers(live).map(audienceOf);
    const audiences = desired.audiences.filter((audience) => desired.logsIn || held.includes(audience));
    const differing = [
      ...differingFields(live, stated),
      ...(secret === undefined || secret === live.secret ? [] : ['secret']),
    ];
    const { wrong, missing } = mapperChanges(live, audiences);
    const drift = [...differing, ...(wrong.length + missing.length > 0 ? ['protocolMappers'] : [])];
    if (isOurs(live) && drift.length > 0) steps.correcting(drift);
    // Mappers are written first, because an adopted client may get an audience only through `fullScopeAllowed`, which
    // the update turns off.
    await removeMappers(
      live,
      wrong.filter((mapper) => !withdrawn.includes(mapper)),
    );
    const path = `/clients/${live.id}/protocol-mappers/add-models`;
    if (missing.length > 0) await request('mappers', 'POST', path, missing.map(audienceMapper));
    // The body must not contain `protocolMappers`, because that list would also replace the mappers that people have
    // added.
    const body = update(live, { ...stated, ...(differing.includes('secret') ? { secret } : {}) });
    if (differing.length > 0) await request('update', 'PUT', `/clients/${live.id}`, body);
    return {
      ...ensured({ clientId, attributes: { ...live.attributes, ...stated.attributes } }, audiences, secret),
      expiry: expiryOf(live),
      notes: await accountNotes(live, steps.isSuspect),
    };
  }

  /**
   * Removes the permissions that have been withdrawn, and resolves to the removed mappers. It runs before the steps
   * that can fail for other reasons, such as writing the Secret.
   */
  async function withdraw(desired: DesiredClient, live: KeycloakClient): Promise<readonly Mapper[]> {
    const mappers = ownMappers(live).filter((mapper) => !desired.audiences.includes(audienceOf(mapper) ?? ''));
    await removeMappers(live, mappers);
    await scopes?.withdraw(ownClient(live, []), desired);
    return mappers;
  }

  async function removeMappers({ id }: KeycloakClient, mappers: readonly Mapper[]): Promise<void> {
    for (const mapper of mappers)
      await request('mappers', 'DELETE', `/clients/${id}/protocol-mappers/models/${mapper.id}`);
  }

  /** Resolves to undefined if the client is gone or no longer belongs to this install. */
  async function readOwn({ clientId }: OwnClient): Promise<KeycloakClient | undefined> {
    const live = await directory.byId(clientId);
    return isOurs(live) ? live : undefined;
  }

  return {
    explain: (error) => explainKeycloakError(error, registrar),
    list: async () => {
      const { clients, requests } = await directory.list();
      const audiences: string[] = [];
      for (const id of registrar.audiences) if ((await directory.byId(id)) !== undefined) audiences.push(id);
      scopes = await readUserScopes({ request, directory, registrar, newId });
      const find = indexClients(clients, options);
      const grantedTo = (client: KeycloakClient) => ownMappers(client).flatMap((mapper) => audienceOf(mapper) ?? []);
      return {
        issuer: await issuer(),
        clients: clients.filter(isOurs).map((client) => ownClient(client, grantedTo(client))),
        audiences,
        requests: requests + registrar.audiences.length + registrar.userClients.length + registrar.loginClients.length,
        // Paging can skip a client if others are deleted meanwhile, so an expected client that is missing is looked up.
        ensure: async (desired, steps) =>
          ensure(desired, steps, find(desired) ?? (steps.isExpected ? await lookUp(desired) : undefined)),
      };
    },
    ensure: async (desired, steps) => ensure(desired, steps, await lookUp(desired)),
    ...createSecretChanges({ request, now, readOwn }),
    revoke: async (client, audiences) => {
      const live = await readOwn(client);
      if (live === undefined) return;
      await removeMappers(
        live,
        ownMappers(live).filter((mapper) => audiences.includes(audienceOf(mapper) ?? '')),
      );
    },
    remove: async (client) => {
      const live = await readOwn(client);
      if (live === undefined) return undefined;
      if (live.enabled === false) return 'It has just been disabled, so it stays.';
      await scopes?.remove(client);
      await request('delete', 'DELETE', `/clients/${live.id}`);
      adoptedIds.delete(client.identity);
      return undefined;
    },
  };
}

function ensured(client: Stated, audiences: readonly string[], value: string | undefined): EnsuredClient {
  const sinceMs = Date.parse(client.attributes[attributes.secretSince] ?? '') || 0;
  const request = client.attributes[attributes.secretRequest] ?? '';
  return {
    ...ownClient(client, audiences),
    secret: value === undefined ? undefined : { value, sinceMs, request },
    notes: [],
  };
}
