/** What the condition of a closed agent means, and what to do. */

import type { agentRuntimeReasons } from '../../api/conditions.ts';
import type { ConditionMeanings } from './meanings.ts';

export const quarantineMeanings: ConditionMeanings<Pick<typeof agentRuntimeReasons, 'Quarantined'>> = {
  Quarantined: {
    about:
      'Whether every pod has confirmed that it is closed. Present from `rossoctl quarantine` until every pod is open again. [What that closes](../quarantine.md).',
    reasons: {
      Closed: 'Every pod refuses calls in both directions, and new ones start closed. `rossoctl release` opens it.',
      Closing: 'The pods that the message names have not answered yet. They have 5 seconds.',
      PodsSilent:
        'A pod has not confirmed in time. The operator replaces those that may be open, except in a Job; the command in the message ends them at once. A pod that was created closed confirms when it can reach port 9444 of the operator.',
      NotCaptured:
        'A pod has no `envoy-proxy`, or its traffic is not redirected, as in mode `proxy-sidecar`. Run the command in the message.',
      Opening:
        'The agent is released, and the pods that the message names may still be closed. The operator replaces them after 5 seconds, except in a Job.',
    },
  },
};
