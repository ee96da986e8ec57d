/**
 * Runs a CronJob immediately, by creating the Job as the CronJob controller would and under that controller's account.
 */

import { kinds } from '../../runtime/api/kinds.ts';
import type { Client } from '../../runtime/engine/client/client.ts';
import type { Connection } from '../../runtime/engine/client/kubeconfig.ts';
import type { Transport } from '../../runtime/engine/client/transport.ts';
import type { KubeObject } from '../../runtime/engine/types.ts';
import { createBed } from './engine-bed.ts';
import { tokenOf } from './operator-platform.ts';
import { workloadKinds } from './workload-objects.ts';

export interface CronRun {
  readonly client: Client;
  readonly transport: Transport;
  /** The API server's address and TLS settings, without credentials. */
  readonly connection: Pick<Connection, 'server' | 'tls'>;
}

/** Creates the Job `<name>-run`. */
export async function runCronJob(
  { client, transport, connection }: CronRun,
  namespace: string,
  name: string,
): Promise<void> {
  const cron = await client.get(kinds.cronJob, { namespace, name });
  const { spec } = cron.spec.jobTemplate;
  const owner = { apiVersion: 'batch/v1', kind: 'CronJob', name, uid: cron.metadata.uid ?? '', controller: true };
  const job: KubeObject & { readonly spec: unknown } = {
    apiVersion: 'batch/v1',
    kind: 'Job',
    metadata: { namespace, name: `${name}-run`, ownerReferences: [owner] },
    spec,
  };
  const token = await tokenOf(transport, { namespace: 'kube-system', name: 'cronjob-controller' });
  const controller = createBed(
    {
      server: connection.server,
      currentNamespace: namespace,
      authorization: () => Promise.resolve(`Bearer ${token}`),
      tls: async () => ({ ca: (await connection.tls()).ca }),
      refresh: () => {},
    },
    { userAgent: 'cronjob-controller' },
  );
  try {
    await controller.client.create(workloadKinds.Job, job);
  } finally {
    await controller.close();
  }
}
