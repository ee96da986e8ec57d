/**
 * Lets a pod register its own OAuth client in a Keycloak realm and fetch the client's secret. The sidecar's `client-registration`
 * container uses this when the operator does not register the client.
 */

import { type AdminRequest, clientLogin, createAdminSession, ProviderError } from './admin-session.ts';
import type { IdpClient } from './fetch.ts';
import {
  clientRepresentation,
  clientsUrl,
  exchangeProblemIn,
  internalId,
  type KeycloakResult,
  problemOf,
  secretIn,
  serverInfoUrl,
} from './keycloak-admin.ts';

export interface Registration {
  readonly idp: IdpClient;
  readonly clientId: string;
  readonly tokenUrl: string;
  /** The credentials of a client that may manage the realm's clients. */
  readonly admin: { readonly id: string; readonly secret: string };
}

const timeoutMs = 10_000;

/** Resolves to the client's secret. An existing client is left unchanged, and concurrent registrations get the same secret. */
export async function registerClient(registration: Registration): Promise<KeycloakResult<string>> {
  const clients = clientsUrl(registration.tokenUrl);
  if ('problem' in clients) return clients;
  try {
    return await ensureClient(sessionAt(clients.value, registration), registration.clientId);
  } catch (error) {
    if (error instanceof ProviderError) return { problem: problemOf(error) };
    throw error;
  }
}

async function ensureClient(request: AdminRequest, clientId: string): Promise<KeycloakResult<string>> {
  const findId = async () =>
    internalId(await request('read', 'GET', `?clientId=${encodeURIComponent(clientId)}`), clientId);
  let id = await findId();
  if (id === undefined) {
    await request('create', 'POST', '', clientRepresentation(clientId)).catch((error: unknown) => {
      // A 409 means that another pod has just created the client.
      if (!(error instanceof ProviderError && error.status === 409)) throw error;
    });
    id = await findId();
  }
  if (id === undefined) return { problem: `Keycloak created the client ${clientId} but does not list it` };
  return secretIn(await request('read', 'GET', `/${id}/client-secret`));
}

/** Resolves to the reason why the server cannot exchange tokens. Resolves to undefined if it can, or if that cannot be found out. */
export async function exchangeProblem(registration: Registration): Promise<string | undefined> {
  const clients = clientsUrl(registration.tokenUrl);
  if ('problem' in clients) return undefined;
  const request = sessionAt(serverInfoUrl(clients.value), registration);
  return request('read', 'GET', '').then(exchangeProblemIn, () => undefined);
}

function sessionAt(baseUrl: string, { idp, tokenUrl, admin }: Registration): AdminRequest {
  return createAdminSession({
    baseUrl,
    send: (_, request) => idp.ask({ ...request, timeoutMs }),
    login: async () => ({ ...clientLogin({ method: 'client_secret_basic', ...admin }), url: tokenUrl }),
    // The session lasts for only a few requests, so its token needs no renewal by time.
    monotonicMs: () => 0,
  });
}
