/** Registers an agent as an OAuth client of a Keycloak realm and retrieves its secret. */

import type { Json } from '../encoding/strict-json.ts';
import { redactedError } from './error-description.ts';
import type { IdpClient, IdpRequest } from './fetch.ts';
import {
  clientRepresentation,
  clientsUrl,
  exchangeProblemIn,
  internalId,
  jsonOf,
  type KeycloakResult,
  secretIn,
  serverInfoUrl,
} from './keycloak-admin.ts';
import { type ClientAuth, tokenRequest } from './token-request.ts';
import { tokenOutcome } from './token-response.ts';

export interface Registration {
  readonly idp: IdpClient;
  readonly clientId: string;
  readonly tokenUrl: string;
  /** Credentials that may manage clients. */
  readonly admin: Omit<Extract<ClientAuth, { readonly secret: string }>, 'method'>;
}

const timeoutMs = 10_000;

/** Resolves to the client's secret. An existing client is left unchanged, and concurrent registrations get the same secret. */
export async function registerClient(registration: Registration): Promise<KeycloakResult<string>> {
  const { idp, clientId } = registration;
  const clients = clientsUrl(registration.tokenUrl);
  if ('problem' in clients) return clients;
  const bearer = await adminToken(registration);
  if ('problem' in bearer) return bearer;
  const authorization = `Bearer ${bearer.value}`;
  const ask = async (question: Pick<IdpRequest, 'method' | 'body'>, path: string, taken: readonly number[]) => {
    const headers: Record<string, string> = { authorization, 'content-type': 'application/json' };
    return jsonOf(await idp.ask({ ...question, url: `${clients.value}${path}`, headers, timeoutMs }), taken);
  };
  const list = () => ask({ method: 'GET' }, `?clientId=${encodeURIComponent(clientId)}`, [200]);
  const before = await list();
  if ('problem' in before) return before;
  let found: KeycloakResult<Json> = before;
  if (internalId(before.value, clientId) === undefined) {
    const body = JSON.stringify(clientRepresentation(clientId));
    // 409: another pod created it in the meantime.
    const made = await ask({ method: 'POST', body }, '', [201, 409]);
    if ('problem' in made) return made;
    found = await list();
    if ('problem' in found) return found;
  }
  const id = internalId(found.value, clientId);
  if (id === undefined) return { problem: `Keycloak created the client ${clientId} but does not list it` };
  const secret = await ask({ method: 'GET' }, `/${id}/client-secret`, [200]);
  return 'problem' in secret ? secret : secretIn(secret.value);
}

/** Why the server cannot exchange tokens; undefined if it can, or does not tell these credentials. */
export async function exchangeProblem(registration: Registration): Promise<string | undefined> {
  const clients = clientsUrl(registration.tokenUrl);
  if ('problem' in clients) return undefined;
  const bearer = await adminToken(registration);
  if ('problem' in bearer) return undefined;
  const headers = { authorization: `Bearer ${bearer.value}` };
  const answer = await registration.idp.ask({ method: 'GET', url: serverInfoUrl(clients.value), headers, timeoutMs });
  const info = jsonOf(answer, [200]);
  return 'value' in info ? exchangeProblemIn(info.value) : undefined;
}

async function adminToken({ idp, tokenUrl, admin }: Registration): Promise<KeycloakResult<string>> {
  const spec = { audience: '', scopes: [], tokenUrl: '', subject: undefined };
  const request = tokenRequest(spec, { method: 'client_secret_basic', ...admin });
  const answer = await idp.ask({ method: 'POST', url: tokenUrl, ...request, timeoutMs });
  if (answer.kind === 'no-answer') return { problem: `Keycloak ${answer.why}` };
  const outcome = tokenOutcome(spec, answer, 0);
  if (outcome.kind === 'token') return { value: outcome.token };
  if (outcome.kind === 'unavailable') return { problem: outcome.description };
  return {
    problem: `Keycloak does not take the admin credentials: the Secret that identity.adminCredentialsSecret names must hold a client of this realm that has a service account; it answered ${redactedError(answer, [admin.secret])}`,
  };
}
