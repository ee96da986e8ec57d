/**
 * The steps of `prepare-realm` for service clients, such as the registrar: they check or create a client, and the file
 * with its secret.
 */

import { existsSync } from 'node:fs';
import { Readable } from 'node:stream';
import { member } from '../../encoding/json.ts';
import { serviceClientFields } from '../../oauth/keycloak-admin.ts';
import { CliError } from '../cli-error.ts';
import { createPrivateFile, readInput } from '../input/files.ts';
import { type Keycloak, textAt } from './keycloak.ts';
import type { Account } from './options.ts';
import { differences } from './realm-steps.ts';
import { differs, missing, ok, type Step } from './step.ts';

export interface WantedClient {
  readonly clientId: string;
  readonly description: string;
  /** Set if the client logs in with a token from the identity provider `alias`. Otherwise it logs in with a secret. */
  readonly federated?: { readonly alias: string; readonly subject: string };
}

export const subjectOf = ({ namespace, name }: Account): string => `system:serviceaccount:${namespace}:${name}`;

/** Resolves to undefined if the realm has no such client. */
export async function findClient(keycloak: Keycloak, clientId: string): Promise<unknown> {
  const [found] = await keycloak.list(`/clients?clientId=${encodeURIComponent(clientId)}`);
  return found;
}

/** Resolves to the client's path in the admin API. Throws if the client does not exist. */
export async function findClientPath(keycloak: Keycloak, clientId: string): Promise<string> {
  const found = await findClient(keycloak, clientId);
  if (found === undefined) throw new CliError(`the realm has no client ${clientId}; run the command again`);
  return `/clients/${textAt(found, 'id')}`;
}

export async function fetchSecret(keycloak: Keycloak, clientId: string): Promise<string> {
  return textAt(await keycloak.realm('GET', `${await findClientPath(keycloak, clientId)}/client-secret`), 'value');
}

export function createClient(keycloak: Keycloak, wanted: WantedClient): Promise<unknown> {
  return keycloak.realm('POST', '/clients', {
    ...fieldsOf(wanted),
    description: wanted.description,
    attributes: attributesOf(wanted),
    fullScopeAllowed: false,
    // The realm's default scopes are not used, because they may lack `roles` or add audiences.
    defaultClientScopes: ['basic', 'roles'],
    optionalClientScopes: [],
  });
}

export function clientStep(keycloak: Keycloak, wanted: WantedClient, found: unknown): Step {
  const name = `client ${wanted.clientId}`;
  if (found === undefined) return missing(name, () => createClient(keycloak, wanted));
  // The message does not suggest deleting the client, because the next run would then create an enabled one.
  if (member(found, 'enabled') === false)
    return differs(`${name} is disabled, and this command does not enable it. Find out why before you enable it`);
  const wrong = [
    ...differences(found, fieldsOf(wanted)),
    ...differences(member(found, 'attributes'), attributesOf(wanted)),
  ];
  return wrong.length === 0 ? ok(name) : differs(`${name}: ${wrong.join('; ')}. Correct or delete it`);
}

/**
 * Reports other clients with the same subject. If two clients have one subject, Keycloak refuses the login for both.
 */
export async function duplicateSubjectSteps(
  keycloak: Keycloak,
  { clientId, federated }: WantedClient,
): Promise<readonly Step[]> {
  if (federated === undefined) return [];
  const found = await keycloak.list(`/clients?q=${encodeURIComponent(`jwt.credential.sub:"${federated.subject}"`)}`);
  return found
    .filter((one) => textAt(one, 'attributes', 'jwt.credential.issuer') === federated.alias)
    .map((one) => textAt(one, 'clientId'))
    .filter((other) => other !== clientId)
    .map((other) =>
      differs(`client ${other} has the subject ${federated.subject}, which only one may have; delete it`),
    );
}

export interface SecretFile {
  readonly file: string;
  readonly clientId: string;
  readonly textOf: (secret: string) => string;
}

/** Checks or creates the file with a client's secret. An existing file is never overwritten. */
export async function fileStep(keycloak: Keycloak, wanted: SecretFile, hasClient: boolean): Promise<Step> {
  const { file, clientId, textOf } = wanted;
  const name = `file ${file} with the secret of ${clientId}`;
  const fetchText = async () => textOf(await fetchSecret(keycloak, clientId));
  if (!existsSync(file)) return missing(name, async () => createPrivateFile(file, await fetchText()));
  const { text } = await readInput(file, Readable.from([]));
  if (hasClient && text.replaceAll('\r', '').trim() === (await fetchText()).trim()) return ok(name);
  return differs(`file ${file} does not hold the current credentials of ${clientId}; remove it, or name another file`);
}

function fieldsOf({ clientId, federated }: WantedClient) {
  return {
    clientId,
    ...serviceClientFields,
    clientAuthenticatorType: federated === undefined ? 'client-secret' : 'federated-jwt',
  };
}

function attributesOf({ federated }: WantedClient): Readonly<Record<string, string>> {
  if (federated === undefined) return {};
  return { 'jwt.credential.issuer': federated.alias, 'jwt.credential.sub': federated.subject };
}
