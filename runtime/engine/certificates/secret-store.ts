/** Reads and writes the certificate Secret with optimistic locking, so that concurrent replicas converge. */

import { keyText } from '../../encoding/object-key.ts';
import { CodedError } from '../../process/errors.ts';
import type { Client } from '../client/client.ts';
import { isConflict, isNotFound } from '../errors.ts';
import type { Kind, LiveReader, Log } from '../types.ts';
import {
  type CertificateSet,
  certificatesInSecret,
  isCertificateSecret,
  noCertificates,
  type SecretNames,
  type SecretObject,
  secretOf,
} from './secret.ts';

export interface SecretStoreOptions extends SecretNames {
  readonly kind: Kind<SecretObject>;
  readonly reader: LiveReader;
  readonly client: Pick<Client, 'create' | 'replace'>;
  readonly fieldManager: string;
  readonly log: Log;
}

/** The certificates and the Secret they came from, if it exists. */
export interface Stored {
  readonly certificates: CertificateSet;
  readonly secret: SecretObject | undefined;
}

export function certificateStore(options: SecretStoreOptions) {
  const { kind, key, labels, reader, client, fieldManager, log } = options;
  const as = { fieldManager };
  let warnedVersion = '';

  const warnOnce = (secret: SecretObject, problems: readonly string[]): void => {
    const version = `${secret.metadata.uid}/${secret.metadata.resourceVersion}`;
    if (problems.length === 0 || version === warnedVersion) return;
    warnedVersion = version;
    log.warn('certificate Secret is damaged and will be repaired', { secretName: key.name, faults: problems });
  };

  return {
    /** Throws `CERTIFICATE_SECRET_FOREIGN` if the Secret belongs to another component. */
    read: async (): Promise<Stored> => {
      const secret = await reader.get(kind, key);
      if (secret === undefined) return { certificates: noCertificates, secret: undefined };
      if (!isCertificateSecret(secret, labels)) throw foreign(options);
      const { certificates, problems } = certificatesInSecret(secret);
      warnOnce(secret, problems);
      return { certificates, secret };
    },
    /** Returns undefined if the Secret changed since it was read. The caller then reads it again and adopts it. */
    write: async ({ secret }: Stored, certificates: CertificateSet): Promise<Stored | undefined> => {
      const body = secretOf(certificates, options, secret);
      try {
        const written = await (secret === undefined ? client.create(kind, body, as) : client.replace(kind, body, as));
        return { certificates, secret: written };
      } catch (error) {
        if (isConflict(error) || isNotFound(error)) return undefined;
        throw error;
      }
    },
  };
}

function foreign({ key, labels }: SecretStoreOptions): CodedError {
  const wanted = Object.entries(labels).map(([label, value]) => `${label}=${value}`);
  return new CodedError(
    'CERTIFICATE_SECRET_FOREIGN',
    `Secret ${keyText(key)} holds data but lacks the label ${wanted.join(', ')}, so it belongs to another component; ` +
      'delete it, label it, or set another name',
  );
}
