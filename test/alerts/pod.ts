/** A whole sidecar with a real Envoy, which the bed's Prometheus scrapes. */

import { healthPort } from '../../runtime/api/names.ts';
import { type LivePod, startLivePod } from '../sidecar-envoy/live-bed.ts';
import type { AlertsBed } from './bed.ts';

export const metricsPort = '15125';

/** The labels of its alerts. */
interface Agent {
  readonly namespace: string;
  readonly agent: string;
}

export async function startScrapedPod(
  bed: AlertsBed,
  { namespace, agent: name }: Agent,
  env: LivePod['env'] = {},
): Promise<LivePod> {
  const pod = await startLivePod({ env: { POD_NAME: `${name}-0`, WORKLOAD_NAME: name, ...env } });
  // As proxy-init does.
  pod.namespace.run('iptables', ['-t', 'nat', '-I', 'PREROUTING', '-p', 'tcp', '--dport', metricsPort, '-j', 'RETURN']);
  const address = `${pod.namespace.ip}:${metricsPort}`;
  await bed.scrape({ namespace, pod: `${name}-0`, port: healthPort, address });
  return pod;
}
