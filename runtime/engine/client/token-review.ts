/** Authenticates a token with a TokenReview. */

import type { Fields, models, Wire } from '../../encoding/wire.ts';
import type { Kind, KubeObject } from '../types.ts';
import type { Client } from './client.ts';

export type TokenUser = Wire<models.V1UserInfo>;

/** Returns the namespace of a ServiceAccount, or undefined for any other user. */
export function accountNamespace({ username = '' }: TokenUser): string | undefined {
  return /^system:serviceaccount:([^:]+):[^:]+$/.exec(username)?.[1];
}

type TokenReview = KubeObject & Fields<models.V1TokenReview, 'spec' | 'status'>;

const kind: Kind<TokenReview> = {
  apiVersion: 'authentication.k8s.io/v1',
  kind: 'TokenReview',
  plural: 'tokenreviews',
  namespaced: false,
};

/** Returns the token's user, or undefined if the token is not valid for the audience. Throws if the request fails. */
export async function reviewUser(
  client: Pick<Client, 'create'>,
  token: string,
  audience: string,
): Promise<TokenUser | undefined> {
  const review = { apiVersion: kind.apiVersion, kind: kind.kind, metadata: {}, spec: { token, audiences: [audience] } };
  const { status = {} } = await client.create<TokenReview>(kind, review, { retries: 0, deadlineMs: 10_000 });
  // An authenticator that does not support audiences accepts the token and returns none, so check them here.
  return status.authenticated === true && status.audiences?.includes(audience) === true ? status.user : undefined;
}
