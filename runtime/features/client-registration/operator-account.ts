/**
 * Provides the credentials with which the operator logs in to an identity provider: the values in the registrar's
 * Secret, or a token of the operator's own ServiceAccount.
 */

import { kinds } from '../../api/kinds.ts';
import type { Registrar } from '../../config/registrars.ts';
import { plainText } from '../../encoding/plain-text.ts';
import type { SourceContext } from '../../engine/types.ts';
import { RegistrationFailure } from './failure.ts';

export interface OperatorAccount {
  /** Reads these keys from the registrar's Secret, without a cache. */
  readonly readCredentials: <Key extends string>(...keys: readonly Key[]) => Promise<Readonly<Record<Key, string>>>;
  readonly accountToken: (audience: string) => Promise<string>;
  /**
   * Whether another login is worth trying, because the Secret has changed or because it was the API server that refused
   * a token. It never throws.
   */
  readonly hasNewCredentials: () => Promise<boolean>;
}

const declareRegistrar = 'Name the registrar in config of the AgentPlatform, which grants that permission.';

export function createOperatorAccount(
  { credentialsSecret: name, isImplied }: Registrar,
  own: { readonly namespace: string; readonly name: string },
  { live, writer }: SourceContext,
): OperatorAccount {
  const { namespace } = own;
  const read = () => live.get(kinds.secret, { namespace, name });
  const refused = (message: string) => new RegistrationFailure('LoginRefused', message, 'realm');
  const notServed = `The operator registers no clients: it has no Secret ${name}, which identity.adminCredentialsSecret names, in its own namespace.`;
  const absent = (message: string) =>
    isImplied ? new RegistrationFailure('RealmNotServed', notServed, 'realm') : refused(message);
  let usedVersion: string | undefined;
  let isTokenRefused = false;

  return {
    readCredentials: async <Key extends string>(...keys: readonly Key[]) => {
      usedVersion = undefined;
      const secret = await read().catch((error: unknown) => {
        if (!(error instanceof Error && 'status' in error && error.status === 403)) throw error;
        throw absent(`The operator may not read Secret ${namespace}/${name}. ${declareRegistrar}`);
      });
      usedVersion = secret?.metadata.resourceVersion;
      if (secret === undefined)
        throw absent(`Create Secret ${namespace}/${name}, with the keys ${keys.join(' and ')}.`);
      const entries = keys.map((key) => {
        // `trim` also removes a byte order mark.
        const value = Buffer.from(secret.data?.[key] ?? '', 'base64')
          .toString()
          .trim();
        if (value === '') throw refused(`Secret ${namespace}/${name} lacks the key ${key}.`);
        return [key, value];
      });
      return Object.fromEntries(entries) as Record<Key, string>;
    },
    accountToken: async (audience) => {
      const answer = await writer.createToken(own, audience);
      isTokenRefused = !('stored' in answer);
      if ('stored' in answer) return answer.stored;
      throw refused(
        `The operator cannot get a token for its ServiceAccount: ${plainText(answer.message, 300)}. ${declareRegistrar}`,
      );
    },
    hasNewCredentials: async () =>
      name === ''
        ? isTokenRefused
        : read().then(
            (secret) => secret?.metadata.resourceVersion !== usedVersion,
            () => false,
          ),
  };
}
