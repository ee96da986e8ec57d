/** Collects the warnings and notes about an environment's settings, which `pulumi up` and `synth` print. */

import type { App } from 'cdk8s';
import { takeWarnings, warningText } from '../constructs/warnings.ts';
import { agentsLayerOf } from './agents-layer.ts';
import { type PlatformFacts, platformFacts } from './platform-facts.ts';
import type { Settings } from './settings.ts';
import { namespaceNote, warningsOf } from './warnings.ts';

export interface Notes {
  /** Settings that will not do what their author expects. */
  readonly warnings: readonly string[];
  /** Prerequisites that the cluster must meet. */
  readonly notes: readonly string[];
}

/**
 * Call this before the app is synthesized, or synthesis prints the constructs' warnings itself. `referenced` is the
 * platform that the agents run on, if it is in another stack.
 */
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
