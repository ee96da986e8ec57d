/** Connects to the cluster with the credentials that the Kubernetes provider has. */

import { existsSync } from 'node:fs';
import { homedir } from 'node:os';
import path from 'node:path';
import { type Client, createClient } from '../../runtime/engine/client/client.ts';
import { type Connection, inClusterConnection, kubeconfigConnection } from '../../runtime/engine/client/kubeconfig.ts';
import { unlimited } from '../../runtime/engine/client/limiter.ts';
import { createTransport } from '../../runtime/engine/client/transport.ts';
import { systemClock } from '../../runtime/process/clock.ts';
import { createMetrics } from '../../runtime/process/metrics.ts';

/** The provider's settings that choose the cluster. */
export interface ProviderCluster {
  /** A path, or the text of a kubeconfig. */
  readonly kubeconfig?: string | undefined;
  readonly context?: string | undefined;
  readonly cluster?: string | undefined;
}

/** The caller closes the client. */
export async function connect(cluster: ProviderCluster): Promise<Client> {
  const transport = createTransport({
    connection: await connectionOf(cluster),
    clock: systemClock,
    metrics: createMetrics({ process: false }),
    limiter: unlimited,
    userAgent: 'rossoctl',
    deadlineMs: 15_000,
  });
  return createClient(transport);
}

/**
 * Chooses credentials in the provider's order: its own setting, the shell's kubeconfig, then the pod's service account.
 */
function connectionOf({ kubeconfig = '', context, cluster }: ProviderCluster): Promise<Connection> {
  const { KUBECONFIG, KUBERNETES_SERVICE_HOST: host, KUBERNETES_SERVICE_PORT: port } = process.env;
  if (kubeconfig !== '' && kubeconfig !== KUBECONFIG) {
    const file = kubeconfig.replace(/^~(?=\/|$)/, homedir());
    const source = existsSync(file) ? { path: file } : { text: kubeconfig };
    return kubeconfigConnection({ ...source, context, cluster }, systemClock);
  }
  const hasFile = Boolean(KUBECONFIG) || existsSync(path.join(homedir(), '.kube', 'config'));
  if (!hasFile && host && port) return Promise.resolve(inClusterConnection({ host, port }, systemClock));
  return kubeconfigConnection({ context, cluster }, systemClock);
}
