/**
 * Finds the Services that select a workload's pods, the ports that they route to, and the EndpointSlices of headless
 * Services.
 */

import type { EndpointSlice, Pod, Service } from '../api/kubernetes.ts';
import type { Reader } from '../engine/types.ts';
import { podTargets } from './owner-targets.ts';
import { cardPort, isTcp, targetPortOf } from './ports.ts';
import { endpointSlices, enrolledPods, selectorIndex, services } from './watches.ts';
import type { Workload } from './workload.ts';

type StringMap = Readonly<Record<string, string>>;

/**
 * The Services that select any of the pods and are not being deleted, sorted by name. Pod labels are used because Kubernetes adds
 * some (`pod-template-hash`) and old pods differ from the template during a rollout. Without pods, the template's labels are used.
 */
export function servicesOf(
  reader: Reader,
  { namespace, templateLabels }: Workload,
  pods: readonly Pod[],
): readonly Service[] {
  const labelled = pods.length === 0 ? [templateLabels] : pods.map(({ metadata }) => metadata.labels ?? {});
  const pairs = new Set(labelled.flatMap((labels) => Object.entries(labels).map((pair) => selectorIndex(...pair))));
  return [...pairs]
    .flatMap((value) => reader.list(services, { namespace, index: { name: 'selector', value } }))
    .filter(({ metadata }) => metadata.deletionTimestamp === undefined)
    .filter((service) => labelled.some((labels) => selects(service, labels)))
    .sort((a, b) => ((a.metadata.name ?? '') < (b.metadata.name ?? '') ? -1 : 1));
}

/** A Service without a selector selects no pods. */
export function selects({ spec }: Service, labels: StringMap): boolean {
  const pairs = Object.entries(spec?.selector ?? {});
  return pairs.length > 0 && pairs.every(([key, value]) => labels[key] === value);
}

/** The EndpointSlices of a headless Service, sorted by name. */
export function slicesOf(reader: Reader, { metadata }: Service): readonly EndpointSlice[] {
  const { namespace, name = '' } = metadata;
  return reader
    .list(endpointSlices, { namespace, index: { name: 'service', value: name } })
    .toSorted((a, b) => ((a.metadata.name ?? '') < (b.metadata.name ?? '') ? -1 : 1));
}

/**
 * Returns the workloads that these Services of one namespace select, as `targetIndex` values. It matches pods rather
 * than templates, because a pod may have labels that its template lacks.
 */
export function selectedTargets(selecting: readonly Service[], reader: Reader): readonly string[] {
  const selected = reader
    .list(enrolledPods, { namespace: selecting[0]?.metadata.namespace ?? '' })
    .filter(({ metadata }) => selecting.some((service) => selects(service, metadata.labels ?? {})));
  return [...new Set(selected.flatMap((pod) => podTargets({ now: pod }, reader)))];
}

/** The port of one pod that a Service routes to. */
export interface ServiceTarget {
  readonly service: string;
  /** The port number, or the Service's `targetPort` name if the pod declares no port with that name. */
  readonly port: number | string;
}

/**
 * For each Service that selects the pod, returns the port that most likely serves the agent, or else all of its TCP
 * ports.
 */
export function serviceTargets(pod: Pod, all: readonly Service[]): readonly ServiceTarget[] {
  return all
    .filter((service) => selects(service, pod.metadata.labels ?? {}))
    .flatMap(({ metadata: { name: service = '' }, spec }) => {
      const ports = (spec?.ports ?? []).map(({ port, ...rest }) => ({ ...rest, number: port })).filter(isTcp);
      const main = cardPort(ports);
      return (main === undefined ? ports : [main]).map((each) => ({
        service,
        port: targetPortOf(pod, each) ?? String(each.targetPort),
      }));
    });
}
