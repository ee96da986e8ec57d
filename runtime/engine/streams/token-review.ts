/** Asks the API server which pod a ServiceAccount token was made for. */

import type { Client } from '../client/client.ts';
import type { Kind, KubeObject, StreamPod } from '../types.ts';

interface TokenReview extends KubeObject {
  readonly spec: { readonly token: string; readonly audiences: readonly string[] };
  readonly status?: {
    readonly authenticated?: boolean;
    readonly audiences?: readonly string[];
    readonly user?: { readonly username?: string; readonly extra?: Readonly<Record<string, readonly string[]>> };
    readonly error?: string;
  };
}

const kind: Kind<TokenReview> = {
  apiVersion: 'authentication.k8s.io/v1',
  kind: 'TokenReview',
  plural: 'tokenreviews',
  namespaced: false,
};

/** Resolves to the pod, or to why the token names none. Throws if the API server gives no verdict. */
export async function reviewToken(
  client: Pick<Client, 'create'>,
  token: string,
  audience: string,
): Promise<StreamPod | { readonly why: string }> {
  const review = { apiVersion: kind.apiVersion, kind: kind.kind, metadata: {}, spec: { token, audiences: [audience] } };
  const { status = {} } = await client.create<TokenReview>(kind, review, { retries: 0, deadlineMs: 10_000 });
  // An authenticator that knows nothing of audiences accepts a token and leaves them out.
  if (status.authenticated !== true || status.audiences?.includes(audience) !== true) {
    return { why: `the token is not valid for audience ${audience}, has expired, or its pod is gone` };
  }
  const { username = '', extra = {} } = status.user ?? {};
  const [, namespace] = /^system:serviceaccount:([^:]+):[^:]+$/.exec(username) ?? [];
  const [name] = extra['authentication.kubernetes.io/pod-name'] ?? [];
  const [uid] = extra['authentication.kubernetes.io/pod-uid'] ?? [];
  if (namespace === undefined || name === undefined || uid === undefined) {
    return { why: 'the token is not bound to a pod' };
  }
  return { namespace, name, uid };
}
