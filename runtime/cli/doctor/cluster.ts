/** The checks of the cluster's prerequisites, which can run before the platform is installed. */

import { type CheckOutcome, failed, ok, unknown, warning } from '../../api/checks.ts';
import { kinds } from '../../api/kinds.ts';
import { spiffeCsiDriver } from '../../config/injection/components.ts';
import { spiffeDemand, spiffeNeed } from '../../config/injection/spiffe-demand.ts';
import { andMore } from '../../encoding/sentence.ts';
import { isAllowed } from '../../engine/client/access-review.ts';
import { firstWithNativeSidecars, minorOf, minSupportedMinor } from '../../operator/server-version.ts';
import { readPlatformSettings } from '../cluster/configuration.ts';
import { ifForbidden } from '../cluster/connection.ts';
import type { Cluster } from './check.ts';
import { conditionsOf } from './conditions.ts';

/** A kubelet may be this many minor versions older than the API server. */
const skew = 3;

export async function kubernetesVersion({
  version,
  reader,
}: Pick<Cluster, 'version' | 'reader'>): Promise<CheckOutcome> {
  const minor = minorOf(version);
  if (minor === undefined) return unknown(`The API server gives its version as "${version}".`);
  if (minor < minSupportedMinor) {
    return failed(`Kubernetes ${version} is too old. Upgrade the cluster to 1.${minSupportedMinor} or newer.`);
  }
  const nodes = minor - skew < firstWithNativeSidecars ? await reader.list(kinds.node).catch(ifForbidden([])) : [];
  const [old, ...more] = nodes
    .map(({ metadata, status }) => ({ name: metadata.name, kubelet: status?.nodeInfo?.kubeletVersion ?? '' }))
    .filter(({ kubelet }) => (minorOf(kubelet) ?? minor) < firstWithNativeSidecars);
  if (old === undefined) return ok(`Kubernetes ${version}.`);
  return warning(
    `Node ${old.name} (${old.kubelet})${andMore(more.length)} cannot run native sidecars, so agents' pods fail there. Upgrade such nodes to 1.${firstWithNativeSidecars} or newer, or keep agents off them.`,
  );
}

/** The resources of a default install, by API group. */
export const installed = {
  clusterWide: {
    '': ['namespaces'],
    'apiextensions.k8s.io': ['customresourcedefinitions'],
    'rbac.authorization.k8s.io': ['clusterroles', 'clusterrolebindings'],
    'flowcontrol.apiserver.k8s.io': ['flowschemas'],
    'admissionregistration.k8s.io': [
      'mutatingwebhookconfigurations',
      'validatingwebhookconfigurations',
      'validatingadmissionpolicies',
      'validatingadmissionpolicybindings',
    ],
  },
  namespaced: {
    '': ['configmaps', 'serviceaccounts', 'services'],
    apps: ['deployments'],
    policy: ['poddisruptionbudgets'],
    'rbac.authorization.k8s.io': ['roles', 'rolebindings'],
  },
};

export async function installPermissions({
  client,
  operatorNamespace,
}: Pick<Cluster, 'client' | 'operatorNamespace'>): Promise<CheckOutcome> {
  const deniedOf = (groups: Readonly<Record<string, readonly string[]>>, namespace?: string) =>
    Object.entries(groups).flatMap(([group, resources]) =>
      resources.map(async (resource) =>
        (await isAllowed(client, { verb: 'create', group, resource, namespace })) ? [] : [resource],
      ),
    );
  const denied = (
    await Promise.all([...deniedOf(installed.clusterWide), ...deniedOf(installed.namespaced, operatorNamespace)])
  ).flat();
  if (denied.length === 0) return ok('You may create every kind of object that an install needs.');
  return failed(`You may not create ${denied.join(', ')}. Install as a cluster administrator.`);
}

export async function spire(cluster: Cluster): Promise<CheckOutcome> {
  const { reader, operatorNamespace } = cluster;
  const settings = await readPlatformSettings(reader, operatorNamespace);
  if (!settings.gates.spiffeHelper) return withoutSpire('The feature gate spiffeHelper is false', spiffeNeed(settings));
  const name = spiffeCsiDriver;
  const needsDriver = settings.config.spiffe.volume === 'csi';
  if (needsDriver && (await reader.get(kinds.csiDriver, { name })) === undefined) {
    const all = conditionsOf(await cluster.runtimes(), ['SpiffeReady']);
    const asking = all.find(({ reason }) => reason === 'SpiffeUnavailable');
    return withoutSpire(
      `The cluster has no CSI driver ${name}`,
      spiffeDemand(settings) ?? (asking && `AgentRuntime ${asking.of}`),
    );
  }
  const all = conditionsOf(await cluster.runtimes(), ['SpiffeReady']);
  const lacking = all.find(({ reason }) => reason === 'IdentityMissing');
  if (lacking !== undefined) return warning(`AgentRuntime ${lacking.of}: ${lacking.message}`);
  if (all.some(({ reason }) => reason === 'SpiffeAvailable')) return ok('Running agents have their SPIFFE identity.');
  return unknown(`${needsDriver ? `The CSI driver ${name} is there. ` : ''}No agent has reported an identity yet.`);
}

/** `asking` names the setting or AgentRuntime that requires a SPIFFE identity, if there is one. */
function withoutSpire(cause: string, asking: string | undefined): CheckOutcome {
  const lack = `${cause}, so pods get no SPIFFE identity`;
  if (asking === undefined) return ok(`${lack}. No setting needs one. Only mutual TLS and signed cards would.`);
  return warning(
    `${lack}, although ${asking} asks for one. Install SPIRE with its CSI driver and leave the feature gate spiffeHelper on, or remove that setting.`,
  );
}
