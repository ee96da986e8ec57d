/** The Pod Security level a namespace enforces, as far as it can refuse what is injected. */

import { annotations } from '../api/names.ts';
import type { KubeObject } from '../engine/types.ts';

export const podSecurityLabel = 'pod-security.kubernetes.io/enforce';

/**
 * The enforced level if it forbids NET_ADMIN, as every level except `privileged` does. Kubernetes treats unknown levels as restricted.
 * No API shows the API server's exemptions, so the AgentRuntime declares one. A false claim gains nothing: the API server still enforces.
 */
export function restrictingLevel(
  namespaceLabels: Readonly<Record<string, string>>,
  runtime?: KubeObject,
): string | undefined {
  const level = namespaceLabels[podSecurityLabel];
  const isExempt = runtime?.metadata.annotations?.[annotations.podSecurityExempt] === 'true';
  return level === 'privileged' || isExempt ? undefined : level;
}
