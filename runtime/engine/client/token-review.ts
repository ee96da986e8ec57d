/** Asks the API server whose a token is. */

import type { Kind, KubeObject } from '../types.ts';
import type { Client } from './client.ts';

export interface TokenUser {
  readonly username?: string | undefined;
  readonly uid?: string | undefined;
  readonly groups?: readonly string[] | undefined;
  readonly extra?: Readonly<Record<string, readonly string[]>> | undefined;
}

/** Undefined unless the user is a ServiceAccount. */
export function accountNamespace({ username = '' }: TokenUser): string | undefined {
  return /^system:serviceaccount:([^:]+):[^:]+$/.exec(username)?.[1];
}

interface TokenReview extends KubeObject {
  readonly spec: { readonly token: string; readonly audiences: readonly string[] };
  readonly status?: {
    readonly authenticated?: boolean;
    readonly audiences?: readonly string[];
    readonly user?: TokenUser;
  };
}

const kind: Kind<TokenReview> = {
  apiVersion: 'authentication.k8s.io/v1',
  kind: 'TokenReview',
  plural: 'tokenreviews',
  namespaced: false,
};

/** Undefined unless the token is valid for the audience. Throws if the API server gives no verdict. */
export async function reviewUser(
  client: Pick<Client, 'create'>,
  token: string,
  audience: string,
): Promise<TokenUser | undefined> {
  const review = { apiVersion: kind.apiVersion, kind: kind.kind, metadata: {}, spec: { token, audiences: [audience] } };
  const { status = {} } = await client.create<TokenReview>(kind, review, { retries: 0, deadlineMs: 10_000 });
  // An authenticator that knows nothing of audiences accepts a token and leaves them out.
  return status.authenticated === true && status.audiences?.includes(audience) === true ? status.user : undefined;
}
