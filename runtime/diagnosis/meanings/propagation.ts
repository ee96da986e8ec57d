/** What the condition `ConfigPropagated` means, and what to do. */

import type { agentRuntimeReasons } from '../../api/conditions.ts';
import type { ConditionMeaning } from './meanings.ts';

export const propagationMeaning: ConditionMeaning<(typeof agentRuntimeReasons.ConfigPropagated)[number]> = {
  about:
    'Whether [every running sidecar has the current configuration](../live-configuration.md). Present where pods get the proxy. After a change the operator waits up to five seconds for the sidecars’ answers before it writes the status; `rossoctl proxy-status` shows each pod at once.',
  reasons: {
    InForce: 'Every pod has confirmed the wanted version, or was just created with it.',
    NoPods: 'No pod with a proxy runs, or the first ones are not counted in `status.configuredPods` yet.',
    Refused:
      'A sidecar cannot use the new version and keeps the last good one. The message has its words, and the field and layer to correct.',
    Waiting:
      'A sidecar keeps the last good version until the new one works, for example until a new `identity.jwksUrl` answers. It goes on trying. The message has its words, and the field and layer.',
    HeldBack:
      'A change does not reach the pods, because a layer is invalid or unreadable, or because their new OAuth client does not exist yet. `Ready` says which. Changes to other layers and other live settings still reach them.',
    Propagating:
      'A pod has not confirmed the wanted version: its answer is late, or it is still starting with earlier settings. If that lasts, read the log of its `envoy-proxy`.',
    Disconnected:
      'A pod has had no connection to the operator for 30 seconds, or has lost it and lacks a change. It keeps its settings. [Let it reach port 9444](../live-configuration.md#when-a-change-does-not-arrive) of the operator’s pods. A sidecar whose image is of an earlier release never connects.',
    OlderSidecars:
      'Pods were injected by an earlier release, and take changes only when they are replaced. Nothing has to be done unless `PodsInjected` says `PodsOutdated`.',
    NewPodsOnly:
      'A setting has changed that only a new pod takes. The message names it. A changed ConfigMap replaces the pods by itself; after an edit of the AgentRuntime, the message says whether you can restart them now, and how.',
  },
};
