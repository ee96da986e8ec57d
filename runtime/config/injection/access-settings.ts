/**
 * Picks out the access settings, which say who may call an agent and whom it may call. They are sent to a running pod
 * even when the rest of its configuration is invalid, so that an unrelated mistake cannot block the withdrawal of
 * access.
 */

import type { AgentRuntime } from '../../api/agent-runtime.ts';
import { type TopicBodies, versionOf } from '../../api/sidecar-stream.ts';
import { withoutUndefined } from '../../encoding/json.ts';
import type { Layers } from '../layers.ts';
import { memoized, runtimeConfig } from '../merge-cache.ts';
import { accessVariables, sidecarVariables } from './sidecar-variables.ts';
import { type WantedSettings, wantedSettings, wantedSettingsIn } from './wanted-settings.ts';

type Document = Pick<WantedSettings, 'body' | 'version'>;
type Recipient = Parameters<typeof wantedSettingsIn>[2];

/**
 * Returns a document with only the access settings that `isKept` accepts, or undefined if there are none. A sidecar
 * that gets it leaves its other variables unchanged.
 */
export function accessPart(
  whole: TopicBodies['settings'],
  isKept: (variable: string) => boolean = () => true,
): Document | undefined {
  const entries = Object.entries(whole).filter(([name]) => accessVariables.includes(name) && isKept(name));
  const body = Object.fromEntries(entries);
  return entries.length === 0 ? undefined : { body, version: versionOf(body) };
}

/**
 * Returns the document for a pod, which is normally all of its live settings. If the AgentRuntime is invalid, it has
 * only the access settings. If a layer is invalid and has no last good values, it has only the access settings that the
 * AgentRuntime itself sets, because that layer might have set the others.
 */
export function settingsToSend(lastGood: Layers, runtime: AgentRuntime, to: Recipient): Document | undefined {
  const whole = wantedSettingsIn(lastGood, runtime, to);
  if ('body' in whole) return whole;
  const effective = runtimeConfig(lastGood, withAccessOnly(runtime));
  if ('message' in effective) return undefined;
  const wanted = wantedSettings({ effective, registrars: [] }, to.pod, to.level);
  if ('why' in wanted) return undefined;
  const own = sidecarVariables.filter(({ path }) => effective.origins.get(path)?.layer === 'agent-runtime');
  return accessPart(
    wanted.body,
    (variable) => lastGood.problems.length === 0 || own.some(({ name }) => name === variable),
  );
}

/** Returns the fields of an AgentRuntime that set access settings. */
export function accessFieldsOf({ spec }: AgentRuntime) {
  const { allowedAudiences, openPostPaths, taskMinutes } = spec.identity ?? {};
  return withoutUndefined({ allowedAudiences, openPostPaths, taskMinutes });
}

const withAccessOnly = memoized(new WeakMap<AgentRuntime, AgentRuntime>(), (runtime: AgentRuntime): AgentRuntime => {
  const { type, targetRef } = runtime.spec;
  return { ...runtime, spec: { type, targetRef, identity: accessFieldsOf(runtime) } };
});
