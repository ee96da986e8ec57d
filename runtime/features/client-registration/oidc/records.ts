/**
 * Stores a record of each dynamic registration in a Secret in the operator's namespace. The protocol has no way to list
 * clients, so these records are the operator's only knowledge of them.
 */

import { kinds } from '../../../api/kinds.ts';
import type { Secret } from '../../../api/kubernetes.ts';
import { annotations, labels, managedBy, secretPrefixes } from '../../../api/names.ts';
import { realmKey } from '../../../config/providers.ts';
import type { Registrar } from '../../../config/registrars.ts';
import { sha256Hex } from '../../../encoding/digest.ts';
import { isEqualJson, member } from '../../../encoding/json.ts';
import { plainText } from '../../../encoding/plain-text.ts';
import { parseStrictJson } from '../../../encoding/strict-json.ts';
import type { SourceContext, WriteAnswer } from '../../../engine/types.ts';
import { RegistrationFailure } from '../failure.ts';
import type { IssuedClient } from './client-information.ts';

export interface ClientRecord {
  readonly identity: string;
  /** See `workloadPath` for the format. */
  readonly workload: string;
  readonly isRetained: boolean;
  /**
   * The number of registration requests whose result is unknown, each of which may have left a client at the provider.
   * An administrator resets it by removing an annotation from the Secret.
   */
  readonly unconfirmed: number;
  readonly client?: IssuedClient | undefined;
}

export interface Records {
  /** Skips the records that cannot be parsed. */
  list(): Promise<readonly ClientRecord[]>;
  /** Must be called for an identity before `claim` or `save`. */
  read(identity: string): Promise<ClientRecord | undefined>;
  /** Writes the record, and fails if somebody else has written it since it was read. */
  claim(record: ClientRecord): Promise<void>;
  /**
   * Writes the record unconditionally, or deletes it if it is empty. The provider returns some values only once, so
   * after a failed write the record stays in memory and the next `read` writes it again.
   */
  save(record: ClientRecord): Promise<void>;
  /** Returns `NAMESPACE/NAME` of the record's Secret. */
  nameOf(identity: string): string;
}

const dataKey = 'registration.json';
const hashOf = (text: string) => sha256Hex(text).slice(0, 16);

export function createRecords(registrar: Registrar, namespace: string, { live, writer }: SourceContext): Records {
  const issuer = hashOf(realmKey(registrar));
  const keyOf = (identity: string) => ({
    namespace,
    name: secretPrefixes.registration + hashOf(`${issuer} ${identity}`),
  });
  const nameOf = (identity: string) => `${namespace}/${keyOf(identity).name}`;
  const seen = new Map<string, Secret | undefined>();
  const unsaved = new Map<string, ClientRecord>();

  async function write(record: ClientRecord, resourceVersion: string): Promise<void> {
    const { identity, unconfirmed, client } = record;
    const before = seen.get(identity);
    if (client === undefined && unconfirmed === 0) {
      await writer.remove({ kind: kinds.secret, ...keyOf(identity) });
      return void seen.delete(identity);
    }
    const content = secretOf(record, {
      ...keyOf(identity),
      labels: { [labels.managedBy]: managedBy, [labels.issuer]: issuer },
    });
    if (before !== undefined && isEqualJson(recordIn(before), recordIn(content))) return;
    const metadata = { ...content.metadata, resourceVersion };
    const answer = await (before === undefined
      ? writer.create(kinds.secret, content)
      : writer.replace(kinds.secret, { ...content, metadata }));
    seen.set(identity, stored(answer, nameOf(identity)));
  }

  async function save(record: ClientRecord): Promise<void> {
    unsaved.set(record.identity, record);
    await write(record, '');
    unsaved.delete(record.identity);
  }

  return {
    nameOf,
    save,
    claim: (record) => write(record, seen.get(record.identity)?.metadata.resourceVersion ?? ''),
    list: async () => {
      const found = await live.list(kinds.secret, { namespace, labels: `${labels.issuer}=${issuer}` }).catch(explain);
      return found.flatMap((secret) => recordIn(secret) ?? []);
    },
    read: async (identity) => {
      const secret = await live.get(kinds.secret, keyOf(identity));
      seen.set(identity, secret);
      const newer = unsaved.get(identity);
      if (newer !== undefined) return save(newer).then(() => newer);
      const record = secret && recordIn(secret);
      if (secret === undefined || record?.identity === identity) return record;
      const message = `Secret ${nameOf(identity)} holds no registration of ${identity}. Restore it, or delete it to register a new client.`;
      throw new RegistrationFailure('SecretTaken', message);
    },
  };
}

function secretOf({ workload, unconfirmed, ...rest }: ClientRecord, metadata: Secret['metadata']): Secret {
  const count = unconfirmed > 0 && { [annotations.unconfirmedClients]: String(unconfirmed) };
  return {
    apiVersion: 'v1',
    kind: 'Secret',
    type: 'Opaque',
    metadata: { ...metadata, annotations: { [annotations.workload]: workload, ...count } },
    data: { [dataKey]: Buffer.from(JSON.stringify(rest)).toString('base64') },
  };
}

function recordIn({ metadata, data }: Secret): ClientRecord | undefined {
  const parsed = parseStrictJson(Buffer.from(data?.[dataKey] ?? '', 'base64'), { bytes: 1_048_576, depth: 20 });
  if (!('value' in parsed) || typeof member(parsed.value, 'identity') !== 'string') return undefined;
  return {
    ...(parsed.value as unknown as ClientRecord),
    workload: metadata.annotations?.[annotations.workload] ?? '',
    unconfirmed: Math.max(Number(metadata.annotations?.[annotations.unconfirmedClients]) || 0, 0),
  };
}

function stored(answer: WriteAnswer<Secret>, name: string): Secret {
  if ('stored' in answer) return answer.stored;
  const said = plainText(answer.message, 300);
  if (answer.status === 404 || answer.status === 409) throw new Error(said);
  throw new RegistrationFailure(
    'SecretForbidden',
    `The API server refuses Secret ${name}: ${said}. Fix the cause that this error names.`,
  );
}

function explain(error: unknown): never {
  if (!(error instanceof Error && 'status' in error && error.status === 403)) throw error;
  const message =
    'The operator may not list the Secrets in which it keeps dynamic registrations. Name the registrar in config of the AgentPlatform, which grants that permission.';
  throw new RegistrationFailure('SecretForbidden', message, 'realm');
}
