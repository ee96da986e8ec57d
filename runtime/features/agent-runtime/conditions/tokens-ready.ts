/**
 * Computes the `TokensReady` condition. A pod needs the issuer's keys to verify its callers' tokens, and an OAuth
 * client to get tokens of its own.
 */

import { type DesiredCondition, runtimeCondition } from '../../../api/conditions.ts';
import { containers } from '../../../api/names.ts';
import { componentsOf } from '../../../config/injection/components.ts';
import type { Effective } from '../../../config/layers.ts';
import type { Workload } from '../../../workload/workload.ts';
import { type SidecarEvidence, sidecarCondition } from '../sidecar-health/messages.ts';

export interface TokensInput extends SidecarEvidence {
  readonly workload: Workload;
  readonly effective: Effective;
  /** Why injection is off, if it is. */
  readonly off: string | undefined;
}

const condition = runtimeCondition('TokensReady');
const healthy = condition('True', 'TokensChecked', "Running pods have the issuer's keys and their OAuth client.");

/** Returns undefined if pods get no proxy, because only the proxy handles tokens. */
export function tokensReady({ workload, effective, off, ...health }: TokensInput): DesiredCondition | undefined {
  const pod = { metadata: { labels: workload.templateLabels } };
  if (off !== undefined || !componentsOf(pod, effective, true).containers[containers.envoyProxy].inject) {
    return undefined;
  }
  const state = sidecarCondition(healthy, health);
  const { allowedAudiences } = effective.config.identity;
  if (state.reason !== 'OAuthClientMissing') return state;
  if (allowedAudiences.length > 0) {
    const scope = "Only the agent's own calls that need a token depend on it.";
    // A condition that was carried over from the stored status already ends with this sentence.
    const message = state.message.endsWith(scope) ? state.message : `${state.message} ${scope}`;
    return { ...state, message };
  }
  const message = `Every call is refused, because the agent has no audience: its client id is not known, and identity.allowedAudiences of its AgentRuntime is empty. Set that field, or provide the client. ${state.message}`;
  return condition('False', 'NoAudience', message);
}
