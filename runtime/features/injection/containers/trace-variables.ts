/**
 * Builds the variables that point an application's own OpenTelemetry SDK at the collector, and decides which containers
 * get them.
 */

import type { Container, EnvVar } from '../../../api/kubernetes.ts';
import { containers } from '../../../api/names.ts';
import { meshContainers } from '../../../config/injection/conflicts.ts';
import { authBridgeData } from '../../../config/injection/sidecar-variables.ts';
import { defaultCollector } from '../../../config/schema/telemetry.ts';
import { keyText } from '../../../encoding/object-key.ts';
import type { InjectionFacts } from '../snapshot.ts';
import { literals } from './env.ts';

/**
 * Returns the variables for the pod's application containers, or none if the pod is not traced.
 *
 * The application may configure tracing in its image or code, which the webhook cannot see, so the variables must
 * interfere as little as possible. No sampler is set, because it would also apply to the application's own exporters.
 * Only the endpoint for traces is set, because with the general endpoint MLflow and others also start metrics
 * exporters, and fail if those are not installed.
 */
export function traceVariables(facts: InjectionFacts): readonly EnvVar[] {
  const { namespace, runtime } = facts.snapshot;
  if (runtime === undefined || whyPodUntraced(facts) !== undefined) return [];
  const { OTEL_EXPORTER_OTLP_ENDPOINT: url = '', OTEL_EXPORTER_OTLP_PROTOCOL: protocol = '' } = authBridgeData(
    facts.effective,
  );
  const { kind, name } = runtime.spec.targetRef;
  return literals({
    OTEL_EXPORTER_OTLP_TRACES_ENDPOINT: protocol === 'grpc' ? url : withTracesPath(url),
    OTEL_EXPORTER_OTLP_TRACES_PROTOCOL: protocol,
    OTEL_SERVICE_NAME: name,
    OTEL_RESOURCE_ATTRIBUTES: `service.namespace=${namespace},k8s.namespace.name=${namespace},k8s.${kind.toLowerCase()}.name=${name}`,
    OTEL_METRICS_EXPORTER: 'none',
    OTEL_LOGS_EXPORTER: 'none',
    // Once it sees an OTLP endpoint, MLflow would export there instead of to its tracking server.
    MLFLOW_ENABLE_OTLP_EXPORTER: 'false',
  });
}

/**
 * Adds `/v1/traces` to a URL that has no path, as the sidecar does. SDKs use the endpoint for traces exactly as given.
 */
function withTracesPath(url: string): string {
  return url.replace(/^(https?:\/\/[^/]+)\/?$/, '$1/v1/traces');
}

/** Returns the reason why the container gets no tracing variables, or undefined if it gets them. */
export function whyUntraced(facts: InjectionFacts, container: Container): string | undefined {
  return whyPodUntraced(facts) ?? whyContainerUntraced(container);
}

function whyPodUntraced(facts: InjectionFacts): string | undefined {
  const { snapshot, components, effective } = facts;
  const { trace } = effective.config;
  if (!components.containers[containers.envoyProxy].inject) return 'the pod has no proxy';
  if (!trace.application) return 'trace.application is false';
  if (trace.sampling.type === 'never') return 'trace.sampling.type is never';
  const isNamed = (effective.origins.get('trace.endpoint')?.layer ?? 'default') !== 'default';
  if (!isNamed && snapshot.hasDefaultCollector !== true) {
    return `trace.endpoint is not set, and no Service ${keyText(defaultCollector)} was found`;
  }
  return otherInjector(facts);
}

/**
 * Returns a reason if another tool is set up to instrument the pod. The OpenTelemetry Operator reads the pod's
 * annotation, or the namespace's if the pod has none.
 */
function otherInjector({ pod: { metadata }, snapshot }: InjectionFacts): string | undefined {
  const own = Object.entries(metadata.annotations ?? {}).filter(([, value]) => value !== '');
  const [asked] =
    Object.entries({ ...snapshot.namespaceAnnotations, ...Object.fromEntries(own) }).find(
      ([name, value]) =>
        /^(instrumentation|sidecar)\.opentelemetry\.io\/inject/.test(name) && !/^(false)?$/i.test(value),
    ) ?? [];
  if (asked !== undefined) {
    const annotated = own.some(([name]) => name === asked) ? 'pod' : 'namespace';
    return `the ${annotated}'s annotation ${asked} leaves that to the OpenTelemetry Operator`;
  }
  return metadata.labels?.[datadogLabel] === 'true' ? `label ${datadogLabel} leaves that to Datadog` : undefined;
}

const datadogLabel = 'admission.datadoghq.com/enabled';

/** The prefixes of variables that show that a container configures tracing itself. */
const ownSettings: readonly string[] = [
  // OpenTelemetry, and frameworks that have their own names for its settings.
  'OTEL_ OTLP_ QUARKUS_OTEL_ MANAGEMENT_OTLP_ MANAGEMENT_OPENTELEMETRY_ MANAGEMENT_TRACING_',
  // Tracing of agents and models.
  'MLFLOW_ PHOENIX_ ARIZE_ OPENINFERENCE_ LANGFUSE_ LANGSMITH_ LANGCHAIN_TRACING LANGCHAIN_API_KEY LANGCHAIN_ENDPOINT',
  'LOGFIRE_ TRACELOOP_ OPENLIT_ OPIK_ BRAINTRUST_ AGENTOPS_ LMNR_ LANGTRACE_ LANGWATCH_ GALILEO_ WEAVE_ WANDB_',
  // Application monitoring.
  'DD_ NEW_RELIC_ ELASTIC_APM_ ELASTIC_OTEL_ SENTRY_ HONEYCOMB_ APPLICATIONINSIGHTS_ INSTANA_ SPLUNK_ UPTRACE_ JAEGER_',
].flatMap((names) => names.split(' '));

/**
 * Returns the reason why this container is skipped even though its pod is traced, or undefined if it is not skipped.
 */
export function whyContainerUntraced({ name: container, env = [], envFrom = [] }: Container): string | undefined {
  if (meshContainers.includes(container)) return 'it belongs to a service mesh';
  const own = env.find(({ name }) => ownSettings.some((start) => name.toUpperCase().startsWith(start)));
  if (own !== undefined) return `it sets ${own.name} itself`;
  return envFrom.length > 0 ? 'it has envFrom, which may hold tracing settings of its own' : undefined;
}
