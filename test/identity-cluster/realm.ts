/** A realm in which the operator may register clients, and what tests ask of it as its administrator and as its clients. */

import assert from 'node:assert/strict';
import { decodeJwt } from 'jose';
import type { KeycloakClient } from '../../runtime/features/client-registration/keycloak/representation.ts';
import { type ClientAuth, tokenRequest } from '../../runtime/oauth/token-request.ts';
import type { KeycloakAdmin } from '../lab/keycloak/admin.ts';

export type StoredClient = KeycloakClient & Readonly<Record<string, unknown>>;

export const operatorSubject = 'system:serviceaccount:rossoctl-system:rossoctl-operator';

export const federatedAs = (subject: string, alias = 'kubernetes') => ({
  fields: { clientAuthenticatorType: 'federated-jwt' },
  attributes: { 'jwt.credential.issuer': alias, 'jwt.credential.sub': subject },
});

/** It has two registrars, the operator's ServiceAccount and the client `registrar`, and the user client `application`. */
export async function makeRealm(admin: KeycloakAdmin, name: string, clusterIssuer: string) {
  const request = (method: string, path: string, body?: unknown) =>
    admin.request(method, `/realms/${name}${path}`, body);
  await admin.createRealm(name);
  const provider = { alias: 'kubernetes', providerId: 'kubernetes', config: { issuer: clusterIssuer } };
  await request('POST', '/identity-provider/instances', provider);
  await admin.createClient(name, { id: operatorSubject, ...federatedAs(operatorSubject) });
  const registrar = await admin.createClient(name, { id: 'registrar' });
  for (const id of [operatorSubject, registrar.id]) await admin.allowClientManagement(name, id);
  const find = async (clientId: string) =>
    ((await request('GET', `/clients?clientId=${encodeURIComponent(clientId)}`)) as readonly StoredClient[])[0];
  const client = async (clientId: string) => (await find(clientId)) ?? assert.fail(`there is no client ${clientId}`);
  return {
    name,
    registrar,
    application: await admin.createClient(name, { id: 'application' }),
    request,
    find,
    client,
    /** As a person would in the console. */
    change: async (clientId: string, fields: object) =>
      request('PUT', `/clients/${(await client(clientId)).id}`, { clientId, ...fields }),
  };
}

export type TestRealm = Awaited<ReturnType<typeof makeRealm>>;

export const bySecret = ({ id, secret }: { readonly id: string; readonly secret: string }): ClientAuth => ({
  method: 'client_secret_basic',
  id,
  secret,
});

export interface Asked {
  /** A caller's token to exchange. */
  readonly subject?: string;
  readonly audience?: string;
  readonly scopes?: readonly string[];
}

/** Asks as the sidecar does. Throws with Keycloak's answer if it refuses. */
export async function tokenFrom(issuer: string, auth: ClientAuth, { subject, audience = '', scopes = [] }: Asked = {}) {
  const spec = { audience, scopes, tokenUrl: '', subject: subject ? { token: subject, expiresAtMs: 0 } : undefined };
  const answer = await fetch(`${issuer}/protocol/openid-connect/token`, {
    method: 'POST',
    ...tokenRequest(spec, auth),
  });
  const text = await answer.text();
  assert.equal(answer.status, 200, text);
  return (JSON.parse(text) as { readonly access_token: string }).access_token;
}

export const audiencesOf = (token: string): readonly string[] => [decodeJwt(token).aud ?? []].flat().sort();
