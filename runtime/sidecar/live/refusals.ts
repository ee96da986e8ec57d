/** The rules of an agent in quarantine: everything is refused but the kubelet's probes. */

import type { CallRefusal, Decide, Direction } from '../decision.ts';
import { createBypass, type Probe } from '../inbound/bypass.ts';

/** Without the quarantine's reason, which is not for callers. */
export const agentClosed: CallRefusal = {
  kind: 'refuse',
  reason: 'closed',
  status: 403,
  error: 'agent_closed',
  description: 'this agent is in quarantine: it takes and makes no calls until the platform releases it',
};

/** Probes pass so that nothing is restarted, and the evidence stays. */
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
