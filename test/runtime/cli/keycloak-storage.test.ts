/** Whether the cluster can give the bundled Keycloak a volume, as it is checked before an install. */

import assert from 'node:assert/strict';
import test from 'node:test';
import { storageProblem } from '../../../runtime/cli/keycloak/storage.ts';
import type { Kind, LiveReader } from '../../../runtime/engine/types.ts';

const plain = { metadata: { name: 'fast' } };
const usual = {
  metadata: { name: 'standard', annotations: { 'storageclass.kubernetes.io/is-default-class': 'true' } },
};
const forbidden = Object.assign(new Error('forbidden'), { status: 403 });

interface Cluster {
  readonly storageclasses?: readonly object[] | Error;
  readonly persistentvolumes?: readonly object[];
  readonly claim?: object;
}

const rows: readonly (readonly [string, Cluster, className: string | undefined, RegExp])[] = [
  ['a default class will do', { storageclasses: [plain, usual] }, undefined, /^none$/],
  ['so will the named class', { storageclasses: [plain] }, 'fast', /^none$/],
  [
    'and a free volume without a class',
    { persistentvolumes: [{ spec: {}, status: { phase: 'Available' } }] },
    undefined,
    /^none$/,
  ],
  ['a bound claim needs no class any more', { claim: { spec: { volumeName: 'v' } } }, undefined, /^none$/],
  ['who may not look is not held up', { storageclasses: forbidden }, undefined, /^none$/],
  ['no class at all', {}, undefined, /no default StorageClass\. Install a storage provisioner.*keycloak\.database\.$/],
  ['no default', { storageclasses: [plain] }, undefined, /Set keycloak\.storage\.className to one of fast/],
  [
    'a misspelt class',
    { storageclasses: [usual], claim: { spec: {} } },
    'fats',
    /no StorageClass fats.*delete the unbound/,
  ],
];

for (const [name, cluster, className, expected] of rows) {
  test(name, async () => {
    const list = async ({ plural }: Kind) => {
      const found = cluster[plural as 'storageclasses'] ?? [];
      if (found instanceof Error) throw found;
      return found;
    };
    const reader = { list, get: async () => cluster.claim } as unknown as LiveReader;
    assert.match((await storageProblem(reader, { namespace: 'system', className })) ?? 'none', expected);
  });
}
