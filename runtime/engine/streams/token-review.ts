/** Asks the API server which pod a ServiceAccount token is bound to. */

import type { Client } from '../client/client.ts';
import { accountNamespace, reviewUser } from '../client/token-review.ts';
import type { StreamPod } from '../types.ts';

/** Resolves to the pod, or to the reason why the token identifies no pod. Throws if the TokenReview request fails. */
export async function reviewToken(
  client: Pick<Client, 'create'>,
  token: string,
  audience: string,
): Promise<StreamPod | { readonly why: string }> {
  const user = await reviewUser(client, token, audience);
  if (user === undefined) {
    return { why: `the token is not valid for audience ${audience}, has expired, or its pod is gone` };
  }
  const { extra = {} } = user;
  const namespace = accountNamespace(user);
  const [name] = extra['authentication.kubernetes.io/pod-name'] ?? [];
  const [uid] = extra['authentication.kubernetes.io/pod-uid'] ?? [];
  if (namespace === undefined || name === undefined || uid === undefined) {
    return { why: 'the token is not bound to a pod' };
  }
  return { namespace, name, uid };
}
