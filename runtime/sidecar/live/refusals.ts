/** The rules for an agent in quarantine. They refuse every call except the kubelet's probes. */

import type { CallRefusal, Decide, Direction } from '../decision.ts';
import { createBypass, type Probe } from '../inbound/bypass.ts';

/** The response does not include the reason for the quarantine, which callers should not see. */
export const agentClosed: CallRefusal = {
  kind: 'refuse',
  reason: 'closed',
  status: 403,
  error: 'agent_closed',
  description: 'this agent is in quarantine: it takes and makes no calls until the platform releases it',
};

/** Probes pass so that the kubelet does not restart the containers, which would destroy evidence. */
export function closedRules(probes: readonly Probe[]): Readonly<Record<Direction, Decide>> {
  const bypass = createBypass([], probes);
  return {
    inbound: ({ method, path, destination, values }) => {
      const isProbe = bypass({ method, path, port: destination?.port }).kind === 'bypass';
      return isProbe && values('upgrade').length === 0 ? { kind: 'pass', reason: 'bypass' } : agentClosed;
    },
    outbound: () => agentClosed,
  };
}
