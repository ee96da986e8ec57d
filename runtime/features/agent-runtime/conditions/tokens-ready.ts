/** Whether running pods can check callers' tokens and get their own: the issuer's keys, and the pod's OAuth client. */

import { type DesiredCondition, runtimeCondition } from '../../../api/conditions.ts';
import { containers } from '../../../api/names.ts';
import { componentsOf } from '../../../config/injection/components.ts';
import type { Effective } from '../../../config/layers.ts';
import type { Workload } from '../../../workload/workload.ts';
import { type SidecarEvidence, sidecarCondition } from '../sidecar-health/messages.ts';

export interface TokensInput extends SidecarEvidence {
  readonly workload: Workload;
  readonly effective: Effective;
  /** Why pods are not injected at all, if so. */
  readonly off: string | undefined;
}

const condition = runtimeCondition('TokensReady');
const healthy = condition('True', 'TokensChecked', "Running pods have the issuer's keys and their OAuth client.");

/** Undefined if pods get no proxy, since only the proxy handles tokens. */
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
    // A condition that is carried over has the sentence already.
    const message = state.message.endsWith(scope) ? state.message : `${state.message} ${scope}`;
    return { ...state, message };
  }
  const message = `Every call is refused, since no token can be for this agent: its client id is not known, and identity.allowedAudiences of its AgentRuntime is empty. Set that, or mend this. ${state.message}`;
  return condition('False', 'NoAudience', message);
}
