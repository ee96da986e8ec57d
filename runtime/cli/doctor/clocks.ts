/**
 * Compares the nodes' clocks with the API server's, and adds the operator's findings about the clocks of the issuer and
 * of pods.
 */

import { type CheckOutcome, ok, unknown, warning } from '../../api/checks.ts';
import { kinds } from '../../api/kinds.ts';
import type { Lease } from '../../api/kubernetes.ts';
import { skewText, toleratedSkewMs } from '../../operator/checks/clocks.ts';
import { readPlatformSettings } from '../cluster/configuration.ts';
import { byOperator } from './by-operator.ts';
import { type Cluster, type Finding, findingForError, worstOf } from './check.ts';

export async function clocks(cluster: Cluster): Promise<Finding> {
  const [nodes, others] = await Promise.all([
    nodeClocks(cluster).catch(findingForError),
    byOperator('clocks')(cluster),
  ]);
  return worstOf([nodes, others]);
}

export async function nodeClocks({ reader, operatorNamespace }: Cluster): Promise<CheckOutcome> {
  const [leases, { config }] = await Promise.all([
    reader.list(kinds.lease, { namespace: 'kube-node-lease' }),
    readPlatformSettings(reader, operatorNamespace),
  ]);
  const measured = leases
    .map((lease) => ({ node: lease.metadata.name, ms: skewOf(lease) }))
    .filter(({ ms }) => !Number.isNaN(ms));
  if (measured.length === 0) return unknown('No node has a Lease from which its clock can be read.');
  const [worst, ...more] = measured
    .filter(({ ms }) => Math.abs(ms) > toleratedSkewMs(config))
    .sort((a, b) => Math.abs(b.ms) - Math.abs(a.ms));
  if (worst === undefined) return ok("The nodes' clocks agree with the API server's.");
  const others = more.length === 0 ? '' : `, and ${more.length} more are off`;
  return warning(
    `The clock of node ${worst.node} is ${skewText(worst.ms)} the API server's${others}. Agents there may refuse valid tokens and certificates. Synchronize the clocks by NTP.`,
  );
}

/**
 * Compares the time that the kubelet wrote into its Lease with the time that the API server recorded for the same
 * write. Both stay fixed while a node is down, so an outage does not look like skew.
 */
function skewOf({ metadata, spec }: Lease): number {
  const write = metadata.managedFields?.find(({ fieldsV1 }) =>
    JSON.stringify(fieldsV1 ?? '').includes('"f:renewTime"'),
  );
  return Date.parse(spec?.renewTime ?? '') - Date.parse(write?.time ?? '');
}
