/**
 * Warns at synthesis if an enrolled workload would run without the proxy, or if a Service would let callers bypass the
 * proxy.
 */

import { ApiObject } from 'cdk8s';
import type { IConstruct } from 'constructs';
import type { Service } from '../runtime/api/kubernetes.ts';
import { missingProxy } from '../runtime/config/injection/missing-proxy.ts';
import { proxySetup } from '../runtime/config/injection/port-exclusions.ts';
import type { KubeObject } from '../runtime/engine/types.ts';
import { bypassMessage, type PodShape } from '../runtime/workload/unchecked-ports.ts';
import { type EnrolledPods, enrolledPods, getsProxy, type RuntimeConstruct } from './enrolled-pods.ts';
import { listOf, recordAt } from './pods-in-object.ts';

/** `workload` is undefined if the target is not part of the app. */
export function protectionWarnings(
  runtime: RuntimeConstruct,
  workload: ApiObject | undefined,
  pass: object,
): readonly string[] {
  const pods = enrolledPods(runtime, workload);
  const { spec, gates } = pods;
  const templateLabels = recordAt(pods.template, ['metadata', 'labels']);
  const requiredIn = pods.requiresNamespaceLabel ? namespaceLabels(runtime, pass) : undefined;
  const missing = gates && missingProxy({ spec, templateLabels, gates, requiredIn });
  return [missing ?? bypassOf(runtime, pods, pass)].filter((message) => message !== undefined);
}

const synthesized = new WeakMap<object, readonly KubeObject[]>();

/** Returns the app's Services and Namespaces as JSON. The result is cached per `pass`, so all workloads share it. */
function servicesAndNamespaces({ node }: IConstruct, pass: object): readonly KubeObject[] {
  const objects =
    synthesized.get(pass) ??
    node.root.node
      .findAll()
      .filter((each) => ApiObject.isApiObject(each))
      .filter(({ apiVersion, kind }) => apiVersion === 'v1' && (kind === 'Service' || kind === 'Namespace'))
      .map((each) => each.toJson() as KubeObject);
  synthesized.set(pass, objects);
  return objects;
}

/** Returns the labels of the workload's Namespace, or undefined if this app does not create it. */
function namespaceLabels(runtime: RuntimeConstruct, pass: object) {
  const found = servicesAndNamespaces(runtime, pass).find(
    ({ kind, metadata }) => kind === 'Namespace' && metadata.name === runtime.namespace,
  );
  return found && (found.metadata.labels ?? {});
}

function bypassOf(runtime: RuntimeConstruct, pods: EnrolledPods, pass: object): string | undefined {
  const { template, mode, inboundPort, gates, optsOut } = pods;
  // If the app has no platform, assume that a tool gets the proxy too. Its Service reaches the application directly in
  // either case.
  const mayGetProxy = gates === undefined ? !optsOut : getsProxy(pods);
  if (mode !== 'proxy-sidecar' || !mayGetProxy || listOf(recordAt(template, ['spec'])['containers']).length === 0)
    return undefined;
  const pod = template as unknown as PodShape;
  const selecting = servicesAndNamespaces(runtime, pass)
    .filter((each): each is Service => each.kind === 'Service' && each.metadata.namespace === runtime.namespace)
    .filter(({ spec }) => {
      const pairs = Object.entries(spec?.selector ?? {});
      return pairs.length > 0 && pairs.every(([key, value]) => pod.metadata?.labels?.[key] === value);
    });
  const ports = gates === undefined ? [inboundPort, ...undeclaredTargets(pod, selecting)] : [inboundPort];
  const messages = ports.map((port) =>
    bypassMessage(pod, selecting, proxySetup(mode, port, pod.metadata?.annotations)),
  );
  return messages.includes(undefined) ? undefined : messages[0];
}

/**
 * Returns the Services' target ports that the application does not declare. If the app has no platform, any of them
 * could be the proxy's port.
 */
function undeclaredTargets({ spec }: PodShape, services: readonly Service[]): readonly number[] {
  const declared = spec.containers.flatMap(({ ports = [] }) => ports.map(({ containerPort }) => containerPort));
  return services
    .flatMap((service) => service.spec?.ports ?? [])
    .flatMap(({ port, targetPort }) => (typeof targetPort === 'number' && targetPort !== port ? [targetPort] : []))
    .filter((port) => !declared.includes(port));
}
