/** Reads whether the Pod Security level of a namespace would reject the injected containers. */

import { annotations } from '../api/names.ts';
import type { KubeObject } from '../engine/types.ts';

export const podSecurityLabel = 'pod-security.kubernetes.io/enforce';

/**
 * Returns the enforced level if it forbids NET_ADMIN, as every level except `privileged` does. Kubernetes treats an
 * unknown level as restricted.
 *
 * No API shows the API server's exemptions, so an AgentRuntime declares an exemption with an annotation. A false claim
 * gains nothing, because the API server still enforces the level.
 */
export function restrictingLevel(
  namespaceLabels: Readonly<Record<string, string>>,
  runtime?: KubeObject,
): string | undefined {
  const level = namespaceLabels[podSecurityLabel];
  const isExempt = runtime?.metadata.annotations?.[annotations.podSecurityExempt] === 'true';
  return level === 'privileged' || isExempt ? undefined : level;
}
