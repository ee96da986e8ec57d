/**
 * If the cluster has a Prometheus Operator, checks that the platform's PodMonitors exist and that Prometheus can reach
 * the sidecars.
 */

import { type CheckOutcome, ok, warning } from '../../api/checks.ts';
import { monitoringKinds, monitoringNames } from '../../api/monitoring.ts';
import { isNotFound } from '../../engine/errors.ts';
import { readPlatformSettings } from '../cluster/configuration.ts';
import type { Cluster } from './check.ts';
import { hasOwnPolicies } from './dns.ts';

export async function monitoring(cluster: Cluster): Promise<CheckOutcome> {
  const { reader, operatorNamespace } = cluster;
  const monitors = await reader
    .list(monitoringKinds.podMonitor, { namespace: operatorNamespace })
    .catch((error: unknown) => {
      if (!isNotFound(error)) throw error;
    });
  if (monitors === undefined) return ok('The cluster has no Prometheus Operator, so no PodMonitor is needed.');
  if (!monitors.some(({ metadata }) => metadata.name === monitoringNames.sidecars)) {
    return warning(
      'The cluster serves PodMonitors, but the platform has none. For metrics and alerts set monitoring.prometheusOperator: true, and the monitoring.labels that your Prometheus selects.',
    );
  }
  const { config } = await readPlatformSettings(reader, operatorNamespace);
  if (config.networkPolicy.scrapers.length === 0 && (await hasOwnPolicies(cluster))) {
    return warning(
      "The agents' NetworkPolicies keep Prometheus from scraping their sidecars. Add it to monitoring.scrapers.",
    );
  }
  return ok('The PodMonitors of the platform are installed.');
}
