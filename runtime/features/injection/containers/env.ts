/** The environment of injected containers: literals, or references to the namespace's ConfigMap, chosen by the gate `perWorkloadConfigResolution`. */

import type { EnvVar } from '../../../api/kubernetes.ts';
import { configMaps } from '../../../api/names.ts';
import { platformCollector, type SidecarVariable, settingsOfPod } from '../../../config/injection/sidecar-variables.ts';
import type { Effective } from '../../../config/layers.ts';
import type { BuilderInput } from './builder-input.ts';

/**
 * A reference to the ConfigMap that the controller keeps in the namespace, which the kubelet resolves when the container starts. It is
 * optional, so that no pod waits for it. What the AgentRuntime overrides is in no ConfigMap and therefore a literal (decision 0007).
 */
function variableOf({ name, paths, value }: SidecarVariable, { config, gates, origins }: Effective, isPinned: boolean) {
  const isOverridden = paths(config).some((path) => origins.get(path)?.layer === 'agent-runtime');
  if (gates.perWorkloadConfigResolution || isOverridden || isPinned) return literal(name, value(config));
  return { name, valueFrom: { configMapKeyRef: { name: configMaps.authBridge.name, key: name, optional: true } } };
}

/** Identity, shape and settings, in this order. No value of a Secret is ever among them. The settings named in `pinned` are always literals. */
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

/** A literal variable, or none for an empty value. Kubernetes expands `$(NAME)` in literals: a dollar sign is doubled to stay one. */
export function literal(name: string, value: string | number): EnvVar | undefined {
  const text = String(value);
  return text === '' ? undefined : { name, value: text.replaceAll('$', () => '$$') };
}

/**
 * Several literals. Empty ones are left out, except for a name that ends in `_PORT`: Kubernetes gives a container `NAME_PORT` for each
 * Service of the namespace unless the container sets that variable itself.
 */
export function literals(values: Readonly<Record<string, string | number>>): readonly EnvVar[] {
  return Object.entries(values)
    .map(([name, value]) => literal(name, value) ?? (name.endsWith('_PORT') ? { name, value: '' } : undefined))
    .filter((variable) => variable !== undefined);
}
