/**
 * Detects a pod that cannot run on a Linux node. The sidecars exist only for Linux, so such a pod cannot be injected.
 */

import type { NodeRequirement, PodSpec } from '../../api/kubernetes.ts';

const osLabels: readonly string[] = ['kubernetes.io/os', 'beta.kubernetes.io/os'];
/** Only Windows nodes have this label. */
const windowsBuildLabel = 'node.kubernetes.io/windows-build';

/**
 * Returns the operating system and the field that requires it, such as `windows (nodeSelector)`, or undefined if the
 * pod can run on Linux.
 */
export function otherSystem({ os, nodeSelector, affinity }: PodSpec): string | undefined {
  if (os?.name !== undefined && os.name !== 'linux') return `${os.name} (os.name)`;
  const selected = Object.entries(nodeSelector ?? {})
    .map(([key, value]) => systemOf({ key, operator: 'In', values: [value] }))
    .find((system) => system !== undefined);
  if (selected !== undefined) return `${selected} (nodeSelector)`;
  // A node must meet all requirements of at least one term, so Linux is excluded only if every term excludes it.
  const terms = affinity?.nodeAffinity?.requiredDuringSchedulingIgnoredDuringExecution?.nodeSelectorTerms ?? [];
  const systems = terms.map((term) => term.matchExpressions?.map(systemOf).find((system) => system !== undefined));
  return systems.length === 0 || systems.includes(undefined) ? undefined : `${systems[0]} (affinity.nodeAffinity)`;
}

/** Returns the system that the requirement asks for, or undefined if a Linux node can meet it. */
function systemOf({ key, operator, values }: NodeRequirement): string | undefined {
  if (key === windowsBuildLabel) return operator === 'In' || operator === 'Exists' ? 'windows' : undefined;
  if (!osLabels.includes(key)) return undefined;
  const hasLinux = values?.includes('linux') === true;
  if (operator === 'In') return hasLinux ? undefined : values?.[0];
  return operator === 'NotIn' && hasLinux ? 'another system than linux' : undefined;
}
