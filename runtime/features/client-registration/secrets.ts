/**
 * Writes the Secret that holds a workload's client credentials. The operator has no permission to read or patch these
 * Secrets, so it compares them by a dry run of an update. It does not overwrite a Secret that somebody else created
 * unless it is told to take it over.
 */

import { kinds } from '../../api/kinds.ts';
import type { Secret } from '../../api/kubernetes.ts';
import { credentialFiles, credentialsSecretName, fieldManagers, labels, managedBy } from '../../api/names.ts';
import { member } from '../../encoding/json.ts';
import { keyText } from '../../encoding/object-key.ts';
import { plainText } from '../../encoding/plain-text.ts';
import type { OwnerReference, WriteAnswer, Writer } from '../../engine/types.ts';
import { RegistrationFailure } from './failure.ts';
import type { Credentials } from './provider.ts';

export interface SecretContent extends Credentials {
  readonly namespace: string;
  /** The workloads that own the Secret. They all have the same name, from which the Secret's name is derived. */
  readonly owners: readonly OwnerReference[];
  readonly nextSecret?: string | undefined;
}

/**
 * With `new`, the Secret probably does not exist, so creating it is tried first. With `keep`, it probably exists and is
 * written only if it differs. With `take`, it is always written and becomes the operator's, whoever created it.
 */
export type WriteMode = 'new' | 'keep' | 'take';

export interface Written {
  /**
   * Set if somebody else created the Secret with the same values. It names their field manager, and the Secret is left
   * as it is.
   */
  readonly maker?: string;
  /** The values have changed, so pods that have mounted the Secret are out of date. */
  readonly isChanged: boolean;
}

export interface Secrets {
  write(content: SecretContent, mode: WriteMode): Promise<Written>;
  /** Deletes the workload's Secret if the operator created it and still has permission to write it. */
  remove(namespace: string, workload: string): Promise<void>;
}

const probe = `${fieldManagers.clientRegistration}-dry-run`;

export function createSecrets(writer: Writer): Secrets {
  /**
   * Runs an update as a dry run. The `managedFields` in the response show who has written the Secret, and the entry of
   * the field manager `probe` shows which fields the update would change.
   */
  async function compare(secret: Secret): Promise<WriteAnswer<Secret>> {
    const metadata = { ...secret.metadata, annotations: { [probe]: '' } };
    return writer.replace(kinds.secret, { ...secret, metadata }, { dryRun: true, fieldManager: probe });
  }

  /** Ignores a trailing line break, as the sidecar does, because files that people save often have one. */
  async function hasSameValues(content: SecretContent, compared: Secret): Promise<boolean> {
    let differing: readonly string[] = [credentialFiles.id, credentialFiles.secret];
    for (const end of ['', '\n', '\r\n']) {
      const answer = end === '' ? compared : stored(await compare(secretOf(content, end)), compared);
      differing = differing.filter((key) => wouldChange(answer, 'f:data', `f:${key}`));
      if (differing.length === 0) return true;
    }
    return false;
  }

  return {
    write: async (content, mode) => {
      const secret = secretOf(content);
      const created = mode === 'new' ? await writer.create(kinds.secret, secret) : undefined;
      if (created !== undefined && 'stored' in created) return { isChanged: true };
      const answer = await compare(secret);
      if ('status' in answer && answer.status === 404) {
        stored(created ?? (await writer.create(kinds.secret, secret)), secret);
        return { isChanged: true };
      }
      const live = stored(answer, secret);
      if (mode !== 'take' && !isOurs(live)) {
        if (await hasSameValues(content, live)) return { maker: makerOf(live), isChanged: false };
        const message = `Secret ${nameOf(secret)} was made by ${makerOf(live)} for another client, and is left as it is. Delete it to let the operator write its own, or opt out with the pod label ${labels.clientRegistrationInject}: "false".`;
        throw new RegistrationFailure('SecretTaken', message);
      }
      const paths = [['f:data'], ['f:metadata', 'f:ownerReferences'], ['f:metadata', 'f:labels']];
      if (mode !== 'take' && !paths.some((path) => wouldChange(live, ...path))) return { isChanged: false };
      const metadata = { ...secret.metadata, resourceVersion: live.metadata.resourceVersion ?? '' };
      stored(await writer.replace(kinds.secret, { ...secret, metadata }), secret);
      return { isChanged: wouldChange(live, 'f:data') };
    },
    remove: async (namespace, workload) => {
      const key = { namespace, name: credentialsSecretName(namespace, workload) };
      const answer = await compare({
        apiVersion: 'v1',
        kind: 'Secret',
        type: 'Opaque',
        metadata: { ...key, labels: ours },
      });
      if (!('stored' in answer) || !isOurs(answer.stored)) return;
      await writer.remove({ kind: kinds.secret, ...key, uid: answer.stored.metadata.uid });
    },
  };
}

const ours = { [labels.managedBy]: managedBy };

function secretOf({ namespace, owners, clientId, secret, nextSecret }: SecretContent, end = ''): Secret {
  const texts = {
    [credentialFiles.id]: clientId,
    [credentialFiles.secret]: secret,
    ...(nextSecret === undefined ? {} : { [credentialFiles.nextSecret]: nextSecret }),
  };
  const name = credentialsSecretName(namespace, owners[0]?.name ?? '');
  return {
    apiVersion: 'v1',
    kind: 'Secret',
    type: 'Opaque',
    metadata: { namespace, name, labels: ours, ownerReferences: owners },
    data: Object.fromEntries(
      Object.entries(texts).map(([key, text]) => [key, Buffer.from(text + end).toString('base64')]),
    ),
  };
}

const nameOf = ({ metadata }: Secret): string => keyText(metadata);

function stored(answer: WriteAnswer<Secret>, secret: Secret): Secret {
  if ('stored' in answer) return answer.stored;
  const said = plainText(answer.message, 300);
  if (answer.status === 404 || answer.status === 409) throw new Error(said);
  const next = /cannot (create|update) resource/.test(said)
    ? 'Set oauthClients.writeSecrets of the platform to true, or use another identity.clientAuth.'
    : 'Fix the cause that this error names.';
  throw new RegistrationFailure('SecretForbidden', `The API server refuses Secret ${nameOf(secret)}: ${said}. ${next}`);
}

const managersOf = ({ metadata }: Secret) => metadata.managedFields ?? [];

function isOurs(compared: Secret): boolean {
  return managersOf(compared).some(({ manager }) => manager === fieldManagers.clientRegistration);
}

function makerOf(compared: Secret): string {
  const manager = managersOf(compared).find((each) => each.manager !== probe)?.manager;
  return manager === undefined ? 'somebody else' : `field manager "${plainText(manager, 128)}"`;
}

/**
 * The API server does not track the fields of an object whose `managedFields` were cleared. Everything then counts as
 * changed.
 */
function wouldChange(compared: Secret, ...path: readonly string[]): boolean {
  const entry = managersOf(compared).find(({ manager }) => manager === probe);
  return entry === undefined || member(entry.fieldsV1, ...path) !== undefined;
}
