/** The variables that point an application's own OpenTelemetry SDK at the collector. */

import type { Container, EnvVar, Pod } from '../../api/kubernetes.ts';
import { containers } from '../../api/names.ts';
import { authBridgeSettings } from '../../config/injection/authbridge-data.ts';
import { meshContainers } from '../../config/injection/conflicts.ts';
import type { BuilderInput } from './builder-input.ts';
import { literals } from './env.ts';

/** Empty if the application gets none. */
export function traceVariables({ effective: { config }, components, workload }: BuilderInput): readonly EnvVar[] {
  if (!config.trace.application || !components.containers[containers.envoyProxy].inject) return [];
  const settings = authBridgeSettings.filter(({ name, isUsed }) => name.startsWith('OTEL_') && isUsed(config));
  const { namespace, kind, name } = workload;
  // An SDK appends `/v1/traces` to the general variable, and takes this one as it is.
  const hasPath = config.trace.protocol === 'http' && /^(https?:\/\/)?[^/]+\/[^/]/.test(config.trace.endpoint);
  const renamed = (variable: string) => (hasPath ? variable.replace(/_ENDPOINT$/, '_TRACES_ENDPOINT') : variable);
  return literals({
    ...Object.fromEntries(settings.map((setting) => [renamed(setting.name), setting.value(config)])),
    OTEL_SERVICE_NAME: name,
    OTEL_RESOURCE_ATTRIBUTES: `service.namespace=${namespace},k8s.namespace.name=${namespace},k8s.${kind.toLowerCase()}.name=${name}`,
    OTEL_METRICS_EXPORTER: 'none',
    OTEL_LOGS_EXPORTER: 'none',
  });
}

/** Why the container gets none of `variables`; undefined if it gets them all. */
export function whyUntraced({ metadata }: Pod, container: Container, variables: readonly EnvVar[]): string | undefined {
  if (variables.length === 0) return 'trace.application is false, or the pod has no proxy';
  if (meshContainers.includes(container.name)) return 'it belongs to a service mesh';
  const own = container.env?.find(({ name }) => name.startsWith('OTEL_'));
  if (own !== undefined) return `it sets ${own.name} itself`;
  if ((container.envFrom ?? []).length > 0) return 'it has envFrom, whose OTEL_* variables ours would replace';
  const asked = Object.entries(metadata.annotations ?? {}).find(
    ([name, value]) => /^(instrumentation|sidecar)\.opentelemetry\.io\/inject/.test(name) && value !== 'false',
  );
  return asked && `annotation ${asked[0]} leaves that to the OpenTelemetry Operator`;
}
