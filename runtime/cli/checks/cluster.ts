/** The checks of the cluster's prerequisites, which can run before the platform is installed. */

import { kinds } from '../../api/kinds.ts';
import { spiffeCsiDriver } from '../../config/injection/components.ts';
import { firstWithNativeSidecars, leastMinor, minorOf } from '../../operator/server-version.ts';
import { readPlatformSettings } from '../cluster/configuration.ts';
import { ifForbidden } from '../cluster/connection.ts';
import { byCondition } from './agents.ts';
import { type Cluster, failed, type Outcome, ok, unknown, warning } from './check.ts';

/** Kubelets may be this many minor releases older than the API server. */
const skew = 3;

export async function kubernetesVersion({ version, reader }: Pick<Cluster, 'version' | 'reader'>): Promise<Outcome> {
  const minor = minorOf(version);
  if (minor === undefined) return unknown(`The API server gives its version as "${version}".`);
  if (minor < leastMinor) {
    return failed(`Kubernetes ${version} is too old. Upgrade the cluster to 1.${leastMinor} or newer.`);
  }
  const nodes = minor - skew < firstWithNativeSidecars ? await reader.list(kinds.node).catch(ifForbidden([])) : [];
  const [old, ...more] = nodes
    .map(({ metadata, status }) => ({ name: metadata.name, kubelet: status?.nodeInfo?.kubeletVersion ?? '' }))
    .filter(({ kubelet }) => (minorOf(kubelet) ?? minor) < firstWithNativeSidecars);
  if (old === undefined) return ok(`Kubernetes ${version}.`);
  return warning(
    `Node ${old.name} (${old.kubelet})${more.length === 0 ? '' : ` and ${more.length} more`} cannot run native sidecars, so agents' pods fail there. Upgrade such nodes to 1.${firstWithNativeSidecars} or newer, or keep agents off them.`,
  );
}

/** The cluster-wide resources of an install, by API group. */
const created = {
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
};

export async function installRights({ transport }: Cluster): Promise<Outcome> {
  const reviews = Object.entries(created).flatMap(([group, resources]) =>
    resources.map(async (resource) => {
      const path = '/apis/authorization.k8s.io/v1/selfsubjectaccessreviews';
      const body = { spec: { resourceAttributes: { verb: 'create', group, resource } } };
      const review = await transport.request({ method: 'POST', path, body });
      return (review as { readonly status: { readonly allowed: boolean } }).status.allowed ? [] : [resource];
    }),
  );
  const denied = (await Promise.all(reviews)).flat();
  if (denied.length === 0) return ok('You may create the cluster-wide kinds of an install.');
  return failed(`You may not create ${denied.join(', ')}. Install as a cluster administrator.`);
}

export async function spire(cluster: Cluster): Promise<Outcome> {
  const { reader, operatorNamespace } = cluster;
  const { config, gates } = await readPlatformSettings(reader, operatorNamespace);
  if (!gates.spiffeHelper) return warning('The feature gate spiffeHelper is false, so pods get no SPIFFE identity.');
  const name = spiffeCsiDriver;
  const needsDriver = config.spiffe.volume === 'csi';
  if (needsDriver && (await reader.get(kinds.csiDriver, { name })) === undefined) {
    return warning(
      `The cluster has no CSI driver ${name}, so pods get no SPIFFE identity. Tokens are checked without one; for mutual TLS and signed cards, install SPIRE with its CSI driver.`,
    );
  }
  const { seen, missing } = await byCondition(cluster, 'SpiffeReady', {
    seen: ['SpiffeAvailable'],
    missing: 'IdentityMissing',
  });
  if (missing !== undefined) return warning(missing);
  if (seen) return ok('Running agents have their SPIFFE identity.');
  return unknown(`${needsDriver ? `The CSI driver ${name} is there. ` : ''}No agent has reported an identity yet.`);
}
