/**
 * Protects a stack from an accidental change of its cluster identifier. When the identifier changes, Pulumi creates
 * every object again and then deletes the old one. If the cluster is still the same, that deletes everything.
 */

import { getOrganization, getProject, getStack, runtime } from '@pulumi/pulumi';
import { areDifferentClusters, type ClusterChoice } from './context.ts';
import type { ClusterSettings } from './settings-schema.ts';

/** The provider's `clusterIdentifier` and `ignoreChanges`. Without a setting, the stack keeps the identifier that it has. */
export function identifierOptions({ identifier }: ClusterSettings) {
  return {
    clusterIdentifier: identifier ?? `${getProject()}/${getStack()}`,
    ignoreChanges: identifier === undefined ? ['clusterIdentifier'] : [],
  };
}

interface Recorded {
  readonly type: string;
  readonly outputs: ClusterChoice & { readonly clusterIdentifier?: string };
}

/**
 * Returns an error message if the identifier of a stack with objects has changed and the cluster may still be the same.
 */
export async function identifierProblem(cluster: ClusterSettings): Promise<string | undefined> {
  if (cluster.identifier === undefined) return undefined;
  const resources = await recordedResources();
  const before = resources.find(({ type }) => type === 'pulumi:providers:kubernetes')?.outputs ?? {};
  const { clusterIdentifier: old = cluster.identifier } = before;
  const hasObjects = resources.some(({ type }) => type.startsWith('kubernetes:'));
  if (old === cluster.identifier || !hasObjects || areDifferentClusters(before, cluster)) return undefined;
  return `config.rossoctl:cluster.identifier: was ${JSON.stringify(old)}, and changing it on the same cluster would delete every object of this stack: set it back or leave it out. To move the stack, also set context to another cluster, and keep the old context in the kubeconfig`;
}

/** The running stack's state as of its last update. */
async function recordedResources(): Promise<readonly Recorded[]> {
  const stackName = `${getOrganization()}/${getProject()}/${getStack()}`;
  const { outputs = {} } = (await runtime.invoke('pulumi:pulumi:readStackResourceOutputs', { stackName })) as {
    readonly outputs?: Readonly<Record<string, Recorded>>;
  };
  return Object.values(outputs);
}
