/** Collects what to tell the author of valid settings, about the platform and about the agents of one environment. */

import type { App } from 'cdk8s';
import { takeWarnings, warningText } from '../constructs/warnings.ts';
import { agentsLayerOf } from './agents-layer.ts';
import { type PlatformFacts, platformFacts } from './platform-facts.ts';
import type { Settings } from './settings.ts';
import { namespaceNote, warningsOf } from './warnings.ts';

export interface Notes {
  /** Settings that will not do what their author expects. */
  readonly warnings: readonly string[];
  /** What has to be true of the cluster. */
  readonly notes: readonly string[];
}

/** Call it before the app is synthesized, which would print the constructs' warnings itself. `referenced` is the platform that a team's stack names. */
export function notesOf(app: App, settings: Settings, referenced: PlatformFacts | undefined): Notes {
  const isPlatform = 'platform' in settings;
  const platform = isPlatform ? platformFacts(settings.environment, settings.platform) : referenced;
  const team = agentsLayerOf(settings);
  const note = team && namespaceNote(team.agents, platform);
  return {
    warnings: [
      ...(isPlatform ? warningsOf(settings) : []),
      ...(team ? warningsOf(team, platform) : []),
      ...takeWarnings(app).map(warningText),
    ],
    notes: [note, olderPlatformNote(platform)].filter((line) => line !== undefined),
  };
}

function olderPlatformNote(platform: PlatformFacts | undefined): string | undefined {
  if (platform === undefined || platform.removesGate === true) return undefined;
  return `the platform ${platform.environment} is of an earlier release, so a pod that is created while its operator is down may start without protection; upgrade the platform, and then run pulumi up here again`;
}
