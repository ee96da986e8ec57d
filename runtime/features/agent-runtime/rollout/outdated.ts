/** Finds the settings in which a running pod differs from a new pod of its workload. */

import { componentsOf } from '../../../config/injection/components.ts';
import {
  differingSettings,
  noSidecars,
  type PodSettings,
  podSettings,
  settingNames,
} from '../../../config/injection/pod-settings.ts';
import { settingsOfPod } from '../../../config/injection/sidecar-variables.ts';
import type { Workload } from '../../../workload/workload.ts';
import { inForce } from '../configuration.ts';
import { injectionOff } from '../injection-off.ts';
import type { Facts, PodFacts, UsableConfiguration } from '../observed.ts';

/** The desired state that running pods are compared with. */
export interface DesiredPod {
  /** The settings that a new pod would get. */
  readonly settings: PodSettings;
  readonly configuration: UsableConfiguration;
  /** The hash on the template. */
  readonly hash: string;
}

/** Returns undefined while a layer is broken and has no fallback, so that new pods are refused. */
export function currentOf(facts: Facts, workload: Workload, hash: string): DesiredPod | undefined {
  const used = inForce(facts.configuration);
  return used && { settings: newPodSettings(facts, used, workload), configuration: used, hash };
}

/**
 * Returns the names of the settings that differ, or undefined if the pod is current. An empty list means that the pod's
 * hash is outdated but the settings are unknown.
 */
export function outdatedSettings(pod: PodFacts, now: DesiredPod): readonly string[] | undefined {
  if (pod.settings !== undefined) return someOf(differingSettings(pod.settings, now.settings));
  const { configuration, hash } = now;
  const isOlder = pod.hash !== undefined && pod.hash !== hash && pod.hash !== configuration.hash;
  return someOf(differingVariables(pod, now)) ?? (isOlder ? [] : undefined);
}

function someOf(names: readonly string[]): readonly string[] | undefined {
  return names.length === 0 ? undefined : names;
}

/**
 * Compares a pod that an earlier release injected without a settings annotation. Values from the AgentRuntime are
 * literals in the pod's environment. The other variables usually refer to the namespace's ConfigMap, whose values stay
 * the same as long as the hash does.
 */
function differingVariables({ variables, hash }: PodFacts, { settings, configuration }: DesiredPod): readonly string[] {
  const { shared, effective } = configuration;
  const { config, origins } = effective;
  if (variables['MTLS_MODE'] === undefined) return [];
  const hasIdentity = settings['SPIFFE identity'] !== 'false';
  const mtls = hasIdentity ? config.mtls.mode : 'disabled';
  const shape = Object.entries({
    'authBridge.mode': [variables['AUTHBRIDGE_MODE'], config.authBridge.mode],
    'mtls.mode': [variables['MTLS_MODE'], mtls],
  }).flatMap(([path, [had, now]]) => (had === now ? [] : [path]));
  const others = settingsOfPod(hasIdentity).filter(({ name, paths, value, isUsed }) => {
    const had = variables[name];
    if (had === undefined || !isUsed(config)) return false;
    if (had !== null) return had !== value(config);
    const isOwn = paths(config).some((path) => origins.get(path)?.layer === 'agent-runtime');
    return isOwn && (hash !== configuration.hash || value(shared.config) !== value(config));
  });
  return settingNames([...shape, ...others.map(({ path }) => path)]);
}

/** The settings that the webhook would record on a new pod of the workload. */
export function newPodSettings(facts: Facts, { effective }: UsableConfiguration, workload: Workload): PodSettings {
  if (injectionOff(facts, workload) !== undefined) return noSidecars;
  const pod = { metadata: { labels: workload.templateLabels } };
  return podSettings(effective, componentsOf(pod, effective, facts.hasCsiDriver));
}
