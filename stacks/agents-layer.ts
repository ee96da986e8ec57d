/** Finds the agents of an environment, whether they have it to themselves or stand beside the platform. */

import type { AgentsLayer, Settings } from './settings.ts';

export function agentsLayerOf(settings: Settings): AgentsLayer | undefined {
  if (!('platform' in settings)) return settings;
  const { platform: _, team, ...environment } = settings;
  return team === undefined ? undefined : { ...environment, agents: team };
}
