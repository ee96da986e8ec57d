/** Further pods like one that the API server has admitted, stored straight in etcd: admitting 10,000 takes minutes. */

import { randomUUID } from 'node:crypto';
import { decodeJwt } from 'jose';
import type { Pod } from '../../runtime/api/kubernetes.ts';
import type { ControlPlane } from '../lab/control-plane.ts';
import { callEtcd } from '../lab/etcd.ts';
import { tokenLike } from '../support/service-account-tokens.ts';

/** Resolves to the tokens of the copies: `token` with their names and uids. */
export async function copyPod(plane: ControlPlane, pod: Pod, token: string, count: number): Promise<readonly string[]> {
  const { resourceVersion: _, ...metadata } = pod.metadata;
  const copies = Array.from({ length: count }, (_, at) => ({ name: `${metadata.name}${at}`, uid: randomUUID() }));
  for (const copy of copies) {
    await callEtcd(plane.dir, 'put', {
      key: btoa(`/registry/pods/${metadata.namespace}/${copy.name}`),
      value: Buffer.from(JSON.stringify({ ...pod, metadata: { ...metadata, ...copy } })).toString('base64'),
    });
  }
  const claims = decodeJwt<{ readonly 'kubernetes.io': object }>(token);
  return Promise.all(
    copies.map((copy) => tokenLike(plane, token, { 'kubernetes.io': { ...claims['kubernetes.io'], pod: copy } })),
  );
}
