/**
 * Builds the environment variables of the injected containers. Settings are references to the namespace's ConfigMap, or
 * literal values if the feature gate `perWorkloadConfigResolution` is on.
 */

import type { EnvVar } from '../../../api/kubernetes.ts';
import { configMaps } from '../../../api/names.ts';
import { platformCollector, type SidecarVariable, settingsOfPod } from '../../../config/injection/sidecar-variables.ts';
import type { Effective } from '../../../config/layers.ts';
import type { BuilderInput } from './builder-input.ts';

/**
 * Returns the variable for one setting. By default it refers to the ConfigMap that the controller maintains in the
 * namespace, which the kubelet reads when the container starts. The reference is optional, so that no pod waits for the
 * ConfigMap. A value that the AgentRuntime overrides is not in that ConfigMap, so it is written as a literal (decision
 * 0007).
 */
function variableOf({ name, paths, value }: SidecarVariable, { config, gates, origins }: Effective, isPinned: boolean) {
  const isOverridden = paths(config).some((path) => origins.get(path)?.layer === 'agent-runtime');
  if (gates.perWorkloadConfigResolution || isOverridden || isPinned) return literal(name, value(config));
  return { name, valueFrom: { configMapKeyRef: { name: configMaps.authBridge.name, key: name, optional: true } } };
}

/**
 * Returns the variables that all sidecars share: the pod's identity, its modes and the settings. They never contain a
 * Secret's value. The variables named in `pinned` are always literals.
 */
export function sidecarEnv({ effective, components }: BuilderInput, pinned: readonly string[] = []): readonly EnvVar[] {
  const { config } = effective;
  const spiffe = components.spiffe.inject;
  const shape = [
    literal('AUTHBRIDGE_MODE', config.authBridge.mode),
    literal('MTLS_MODE', spiffe ? config.mtls.mode : 'disabled'),
    ...(spiffe ? [literal('SPIFFE_ENDPOINT_SOCKET', config.spiffe.socketPath)] : []),
  ];
  const settings = [...settingsOfPod(spiffe), platformCollector(effective)].map((setting) =>
    variableOf(setting, effective, pinned.includes(setting.name)),
  );
  return [...identityEnv, ...shape, ...settings].filter((variable) => variable !== undefined);
}

/** The pod's identity, from the downward API. */
export const identityEnv: readonly EnvVar[] = Object.freeze([
  field('POD_NAME', 'metadata.name'),
  field('POD_NAMESPACE', 'metadata.namespace'),
  field('POD_UID', 'metadata.uid'),
  field('POD_IP', 'status.podIPs'),
  field('SERVICE_ACCOUNT', 'spec.serviceAccountName'),
]);

function field(name: string, fieldPath: string): EnvVar {
  return { name, valueFrom: { fieldRef: { fieldPath } } };
}

/**
 * Returns a literal variable, or undefined for an empty value. Dollar signs are doubled, because Kubernetes would
 * otherwise expand `$(NAME)`.
 */
export function literal(name: string, value: string | number): EnvVar | undefined {
  const text = String(value);
  return text === '' ? undefined : { name, value: text.replaceAll('$', () => '$$') };
}

/**
 * Returns a literal variable for each value. Empty values are left out, unless the name ends in `_PORT`. Kubernetes
 * sets `NAME_PORT` for each Service in the namespace, and only an explicit value prevents that.
 */
export function literals(values: Readonly<Record<string, string | number>>): readonly EnvVar[] {
  return Object.entries(values)
    .map(([name, value]) => literal(name, value) ?? (name.endsWith('_PORT') ? { name, value: '' } : undefined))
    .filter((variable) => variable !== undefined);
}
