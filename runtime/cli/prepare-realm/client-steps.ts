/** Compares a client that logs in as itself, and the file with its secret, with what is wanted. */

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
  /** Undefined: it has a secret. */
  readonly federated?: { readonly alias: string; readonly subject: string };
}

export const subjectOf = ({ namespace, name }: Account): string => `system:serviceaccount:${namespace}:${name}`;

/** Undefined if the realm has none. */
export async function findClient(keycloak: Keycloak, clientId: string): Promise<unknown> {
  const [found] = await keycloak.list(`/clients?clientId=${encodeURIComponent(clientId)}`);
  return found;
}

/** The path of a client that must exist. */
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
    // Not the realm's defaults, which may lack the roles or add audiences.
    defaultClientScopes: ['basic', 'roles'],
    optionalClientScopes: [],
  });
}

export function clientStep(keycloak: Keycloak, wanted: WantedClient, found: unknown): Step {
  const name = `client ${wanted.clientId}`;
  if (found === undefined) return missing(name, () => createClient(keycloak, wanted));
  // Not "delete it": the next run would create an enabled one.
  if (member(found, 'enabled') === false)
    return differs(`${name} is disabled, and this command does not enable it. Find out why before you enable it`);
  const wrong = [
    ...differences(found, fieldsOf(wanted)),
    ...differences(member(found, 'attributes'), attributesOf(wanted)),
  ];
  return wrong.length === 0 ? ok(name) : differs(`${name}: ${wrong.join('; ')}. Correct or delete it`);
}

/** Keycloak refuses a subject that two clients name, for both. */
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

/** Never overwrites a file. */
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
