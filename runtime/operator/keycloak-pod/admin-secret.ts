/**
 * Generates the credentials of the bundled Keycloak's administrators on the first start, and stores them in a Secret.
 */

import { randomBytes, randomUUID } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { adminSecretKeys, bundledKeycloak, keycloakPodLabels } from '../../api/bundled-keycloak.ts';
import { kinds } from '../../api/kinds.ts';
import { type Client, liveReader } from '../../engine/client/client.ts';
import type { Log } from '../../engine/types.ts';
import { sentenceOf } from '../../process/errors.ts';

interface Where {
  readonly client: Client;
  readonly namespace: string;
}

const name = bundledKeycloak.adminSecret;
const attempts = 60;

/**
 * Adds the keys that the Secret lacks, and never changes an existing key. It retries because the pod may start before
 * its Role exists.
 */
export async function ensureAdminSecret(context: Where & { readonly log: Log }): Promise<void> {
  for (let attempt = 1; ; attempt += 1) {
    try {
      const added = await addMissingKeys(context);
      if (added.length > 0) context.log.info('credentials are generated', { object: name, keys: added });
      return;
    } catch (error) {
      if (attempt === attempts) throw error;
      context.log.warn('the Secret cannot be written yet', { object: name, reason: sentenceOf(error) });
      await sleep(1_000);
    }
  }
}

async function addMissingKeys({ client, namespace }: Where): Promise<readonly string[]> {
  const found = await liveReader(client).get(kinds.secret, { namespace, name });
  const random = (): string => randomBytes(32).toString('base64url');
  const { user, password, clientSecret } = adminSecretKeys;
  const missing = Object.entries({ [user]: 'admin', [password]: random(), [clientSecret]: random() }).filter(
    ([key]) => found?.data?.[key] === undefined,
  );
  if (missing.length === 0) return [];
  const data = Object.fromEntries(missing.map(([key, value]) => [key, Buffer.from(value).toString('base64')]));
  const body = { apiVersion: 'v1', kind: 'Secret', metadata: { namespace, name, labels: keycloakPodLabels }, data };
  // Each attempt uses a new field manager. If two replicas start together, one of them gets a conflict and reads the
  // Secret again.
  await client.apply({ kind: kinds.secret, body }, { fieldManager: `${name}-${randomUUID()}`, force: false });
  return Object.keys(data);
}

/** Reads the secret of the client with which the pod administers Keycloak. */
export async function readClientSecret({ client, namespace }: Where): Promise<string> {
  const { data } = await client.get(kinds.secret, { namespace, name });
  return Buffer.from(data?.[adminSecretKeys.clientSecret] ?? '', 'base64').toString();
}
