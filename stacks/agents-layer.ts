/**
 * Finds the agents in an environment's settings. They are either the whole environment or deployed with its platform.
 */

import type { AgentsLayer, Settings } from './settings.ts';

export function agentsLayerOf(settings: Settings): AgentsLayer | undefined {
  if (!('platform' in settings)) return settings;
  const { platform: _, team, ...environment } = settings;
  return team === undefined ? undefined : { ...environment, agents: team };
}
