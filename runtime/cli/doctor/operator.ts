/** The checks of `rossoctl doctor` that examine the operator: its CRDs, pods, health reports, Lease and configuration. */

import { type CheckOutcome, failed, ok, unknown, warning } from '../../api/checks.ts';
import { crdManifest, crdSources } from '../../api/crds.ts';
import { kinds } from '../../api/kinds.ts';
import type { Pod } from '../../api/kubernetes.ts';
import { install, operatorPodLabels } from '../../api/names.ts';
import { release } from '../../api/release.ts';
import { layersOf } from '../../config/namespace-layers.ts';
import { plainText } from '../../encoding/plain-text.ts';
import { objectPath } from '../../engine/client/paths.ts';
import { ApiError } from '../../engine/errors.ts';
import { recentCrashOfPods, sentence, worstOfPods } from '../../features/agent-runtime/conditions/pods-ready.ts';
import { crdObstacle } from '../../operator/install/installation-obstacles.ts';
import type { HealthReport } from '../../process/health.ts';
import { isReady, isRunning } from '../../workload/pods.ts';
import { selectorText } from '../../workload/selector.ts';
import { readPlatformConfigMaps } from '../cluster/configuration.ts';
import { isHeld } from '../cluster/lease.ts';
import type { Cluster } from './check.ts';

export async function crds({ reader }: Cluster): Promise<CheckOutcome> {
  for (const known of crdSources.map(crdManifest)) {
    const { name } = known.metadata;
    const live = await reader.get(kinds.customResourceDefinition, { name });
    if (live === undefined) return failed(`The CRD ${name} does not exist. Install the platform: docs/install.md`);
    if (crdObstacle(known, { spec: {}, ...live }) !== undefined) {
      return warning(
        `The CRD ${name} is older than this command line (${release}). Apply the CRDs and then the other manifests of that release with kubectl apply --server-side: docs/upgrade.md`,
      );
    }
  }
  return ok('The CRDs of AgentRuntime and AgentCard are installed.');
}

export async function operatorReady(cluster: Cluster): Promise<CheckOutcome> {
  const namespace = cluster.operatorNamespace;
  const pods = await operatorPods(cluster);
  if (pods.length === 0) {
    return failed(
      `Namespace ${namespace} has no pod of the operator. If it is installed elsewhere, give --operator-namespace; else see why: kubectl describe deployment,replicaset -n ${namespace}`,
    );
  }
  const ready = pods.filter(isReady).length;
  const counted = `${ready} of ${pods.length} pods are ready.`;
  const now = new Date();
  const found = worstOfPods(pods, now) ?? recentCrashOfPods(pods, now);
  if (found === undefined && ready === pods.length) return ok(counted);
  const why =
    unschedulable(pods) ??
    (found === undefined ? 'The others are starting; check again in a minute.' : sentence(found));
  return (ready === 0 ? failed : warning)(`${counted} ${why}`);
}

/** This is reported without a grace period. After an install, the cause is usually a taint and not a node that is still starting. */
function unschedulable(pods: readonly Pod[]): string | undefined {
  const found = pods.flatMap(({ status }) => status?.conditions ?? []).find(({ reason }) => reason === 'Unschedulable');
  return (
    found &&
    `The other pods cannot be scheduled: ${plainText(found.message ?? '', 400)} See tolerations and nodeSelector in the platform's settings.`
  );
}

/** Reads each replica's `/readyz?verbose` through the API server's proxy. */
export async function operatorHealth(cluster: Cluster): Promise<CheckOutcome> {
  const pods = (await operatorPods(cluster)).filter(({ status }) => status?.phase === 'Running');
  if (pods.length === 0) return unknown('No pod of the operator runs.');
  const reports = await Promise.all(pods.map((pod) => healthOf(pod, cluster)));
  const failing = reports.flatMap(({ checks, degraded }) => [...checks, ...degraded]).filter((line) => !line.ok);
  if (failing.length === 0) return ok('The operator reports no fault.');
  return failed([...new Set(failing.map(({ name, reason }) => `${name}: ${reason}`))].join('; '));
}

async function healthOf({ metadata, spec }: Pod, { transport, operatorNamespace }: Cluster): Promise<HealthReport> {
  const port = spec.containers.flatMap(({ ports = [] }) => ports).find(({ name }) => name === 'health');
  const pod = objectPath(kinds.pod, { namespace: operatorNamespace, name: metadata.name ?? '' });
  const path = `${pod}:${port?.containerPort}/proxy/readyz`;
  try {
    const query = { verbose: 'true' };
    return (await transport.request({ method: 'GET', path, query, retries: 0, deadlineMs: 5_000 })) as HealthReport;
  } catch (error) {
    // A replica that is not ready answers 503, with the same report.
    if (error instanceof ApiError && Array.isArray(error.body?.['checks']))
      return error.body as unknown as HealthReport;
    throw error;
  }
}

export async function operatorPods({ reader, operatorNamespace: namespace }: Cluster): Promise<readonly Pod[]> {
  const labels = selectorText({ matchLabels: operatorPodLabels });
  return (await reader.list(kinds.pod, { namespace, labels })).filter(isRunning);
}

export async function leader({ reader, operatorNamespace: namespace }: Cluster): Promise<CheckOutcome> {
  const name = `${namespace}/${install.lease}`;
  const lease = await reader.get(kinds.lease, { namespace, name: install.lease });
  if (lease === undefined) return unknown(`There is no Lease ${name}: no operator has run with leader election.`);
  if (isHeld(lease, new Date())) return ok(`${lease.spec?.holderIdentity} holds the Lease.`);
  return failed(
    `Nobody holds the Lease ${name}, so no controller runs. An operator pod becomes the leader as soon as it is ready.`,
  );
}

export async function configuration({ reader, operatorNamespace }: Cluster): Promise<CheckOutcome> {
  const configMaps = await readPlatformConfigMaps(reader, operatorNamespace);
  if (configMaps.length === 0) return unknown(`Namespace ${operatorNamespace} has no ConfigMap of the platform.`);
  const { problems } = layersOf({ operatorNamespace, namespace: '', configMaps });
  if (problems.length > 0) return failed(problems.map(({ message }) => message).join('; '));
  return ok("The platform's configuration and feature gates are valid.");
}
