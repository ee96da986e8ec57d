/**
 * Finds the pods and the port from which to fetch a workload's card. The port comes from one of the workload's Services
 * or, if none has a suitable port, from its container ports.
 */

import type { EndpointSlice, Pod, Service } from '../../../api/kubernetes.ts';
import { annotations } from '../../../api/names.ts';
import { type CardPath, cardPathOf } from '../../../config/injection/card-path.ts';
import { hostAndPort } from '../../../polling/failure.ts';
import type { PodEndpoint, PodEndpoints } from '../../../polling/types.ts';
import { declaredPortOf, type Port, portText, type ServedPort, targetPortOf } from '../../../workload/ports.ts';
import { selects } from '../../../workload/services.ts';
import type { Workload } from '../../../workload/workload.ts';
import { candidatePods, inOrder, type ReadyPod, readyPods } from './ready-pods.ts';
import { isHeadless, offerOf, type ServicePortOffer } from './service-port.ts';

export interface EndpointFacts {
  readonly workload: Workload;
  /** The Services that select a running pod of the workload (`servicesOf`). */
  readonly services: readonly Service[];
  /** Returns the EndpointSlices of a headless Service. */
  readonly slicesOf: (service: Service) => readonly EndpointSlice[];
  /** The workload's running pods. */
  readonly pods: readonly Pod[];
}

/** On failure, `message` says what is missing and what to do. It does not change between reconciles. */
export type EndpointResult =
  | { readonly found: PodEndpoints }
  | { readonly reason: 'ServiceNotFound' | 'WorkloadNotReady'; readonly message: string };

interface Candidate {
  readonly service: Service;
  readonly name: string;
  readonly offer: ServicePortOffer;
  /** True if the Service selects every pod that is created from the template. */
  readonly selectsAllPods: boolean;
  /** The ready pods that the Service selects. */
  readonly ready: readonly ReadyPod[];
}

/** One way to reach pods. `to` returns a pod's endpoint, and `otherwise` is the result if no pod has an endpoint. */
interface Route {
  readonly to: (pod: ReadyPod) => Omit<PodEndpoint, 'pod' | 'revision'> | undefined;
  readonly otherwise: Exclude<EndpointResult, { readonly found: PodEndpoints }>;
}

/**
 * Finds the pods to poll. Services are preferred in this order:
 * 1. a Service with the annotation `rossoctl.io/port`
 * 2. a Service with a port named a2a
 * 3. a Service with another likely port
 * 4. a headless Service without ports
 *
 * Ties go to a Service that selects every pod, then to a Service named like the workload, then to the first by name. A
 * Service without a ready pod is skipped. If no Service is left, the container ports are used, unless a skipped Service
 * selects the whole template. In that case the operator waits for that Service.
 *
 * The operator connects directly to the pod's target port, because the Service's address may also lead to pods of other
 * workloads. For the same reason, an EndpointSlice address is used only if it belongs to a ready pod of this workload.
 */
export function findCardEndpoint(facts: EndpointFacts): EndpointResult {
  const ready = readyPods(facts.pods);
  if (ready.length === 0) return { reason: 'WorkloadNotReady', message: notReady(facts) };
  const known = candidates(facts, ready);
  const best = known.find((candidate) => candidate.ready.length > 0);
  const missed = best === undefined ? known.find(({ selectsAllPods }) => selectsAllPods) : undefined;
  if (missed !== undefined) return unselected(facts, missed);
  const { to, otherwise } = routeOf(facts, best);
  const paths = (best?.ready ?? ready).map((pod) => ({ pod, ...pathOf(facts, pod, best) }));
  const reached = paths.flatMap(({ pod, ...card }) => {
    const endpoint = to(pod);
    if (endpoint === undefined || 'problem' in card) return [];
    return [{ ...endpoint, ...(card.path && { path: card.path }), pod: pod.name, revision: pod.revision }];
  });
  const [first, ...others] = candidatePods(reached);
  if (first !== undefined) return { found: [first, ...others] };
  const invalid = paths.find((each) => 'problem' in each);
  if (invalid !== undefined) return { reason: 'ServiceNotFound', message: invalid.problem };
  const [partial] = best === undefined ? known : [];
  return partial === undefined ? otherwise : unselected(facts, partial);
}

/**
 * Returns the annotated path of the card. The pod's annotation wins over the Service's, because the sidecar opens that
 * path.
 */
function pathOf({ workload }: EndpointFacts, { pod }: ReadyPod, best: Candidate | undefined): CardPath {
  const own = cardPathOf(pod.metadata.annotations);
  if ('problem' in own) return { problem: `The pods of ${nameOf(workload)}: ${own.problem}` };
  if (own.path !== undefined || best === undefined) return own;
  const shared = cardPathOf(best.service.metadata.annotations);
  return 'problem' in shared ? { problem: `Service ${best.name}: ${shared.problem}` } : shared;
}

function routeOf(facts: EndpointFacts, best: Candidate | undefined): Route {
  if (best === undefined) return viaPod(facts);
  const { offer } = best;
  switch (offer.kind) {
    case 'invalid':
      return { to: () => undefined, otherwise: { reason: 'ServiceNotFound', message: offer.message } };
    case 'port':
      return isHeadless(best.service) ? viaSlice(facts, best, offer.port) : viaService(facts, best, offer.port);
    default:
      return viaPod(facts, best);
  }
}

/** Returns the Services that could serve the card, best first. */
function candidates({ services, workload }: EndpointFacts, ready: readonly ReadyPod[]): readonly Candidate[] {
  return services
    .flatMap((service) => {
      const offer = offerOf(service);
      if (offer === undefined) return [];
      const selected = ready.filter(({ pod }) => selects(service, pod.metadata.labels ?? {}));
      const selectsAllPods = selects(service, workload.templateLabels);
      return [{ service, name: service.metadata.name ?? '', offer, selectsAllPods, ready: selected }];
    })
    .sort(
      (a, b) =>
        a.offer.rank - b.offer.rank ||
        Number(b.selectsAllPods) - Number(a.selectsAllPods) ||
        Number(b.name === workload.name) - Number(a.name === workload.name) ||
        inOrder(a.name, b.name),
    );
}

function viaService({ workload }: EndpointFacts, { service, name }: Candidate, port: ServedPort): Route {
  return {
    to: ({ pod, addresses: [address = ''] }) => {
      const target = targetPortOf(pod, port);
      const host = serviceHost(service, port.number);
      const via = `Service ${name}, port ${portText(port)}`;
      return target === undefined ? undefined : { address, port: target, host, via };
    },
    otherwise: { reason: 'ServiceNotFound', message: unknownTargetPort(workload, name, port) },
  };
}

function unknownTargetPort(workload: Workload, service: string, port: ServedPort): string {
  const target = JSON.stringify(String(port.targetPort).slice(0, 64));
  return `Service ${service} maps port ${portText(port)} to ${target}, but no container in the ready pods of ${nameOf(workload)} has a port of that name. Correct targetPort, or give the container's port that name`;
}

function viaSlice({ slicesOf, workload }: EndpointFacts, { service, name }: Candidate, port: Port): Route {
  const targets = slicesOf(service).flatMap((slice) => targetsOf(slice, port));
  return {
    to: (pod) => {
      const target = targets.find(({ address }) => pod.addresses.includes(address));
      if (target === undefined) return undefined;
      const via = `headless Service ${name}, port ${portText(port)}`;
      return { ...target, host: serviceHost(service, target.port), via };
    },
    otherwise: {
      reason: 'WorkloadNotReady',
      message: `Service ${name} does not list a ready pod of ${nameOf(workload)} yet; the card is fetched as soon as it does`,
    },
  };
}

/** A slice's ports have the same names as the Service's ports, but each slice can have different port numbers. */
function targetsOf(slice: EndpointSlice, port: Port): readonly { readonly address: string; readonly port: number }[] {
  const number = slice.ports?.find(({ name }) => (name ?? '') === (port.name ?? ''))?.port;
  if (number === undefined || slice.addressType === 'FQDN') return [];
  return (slice.endpoints ?? [])
    .filter(({ conditions }) => conditions?.ready !== false)
    .flatMap(({ addresses }) => addresses.map((address) => ({ address, port: number })));
}

function viaPod(facts: EndpointFacts, best?: Candidate): Route {
  const number = best?.offer.kind === 'pods' ? best.offer.number : undefined;
  const through = best === undefined ? 'container' : `headless Service ${best.name},`;
  return {
    to: ({ pod, addresses: [address = ''] }) => {
      const port = number === undefined ? declaredPortOf(pod) : { number };
      if (port === undefined) return undefined;
      const host = best ? serviceHost(best.service, port.number) : hostAndPort({ address, port: port.number });
      return { address, port: port.number, host, via: `${through} port ${portText(port)}` };
    },
    otherwise: { reason: 'ServiceNotFound', message: noPortMessage(facts) },
  };
}

function serviceHost({ metadata }: Service, port: number): string {
  return `${metadata.name}.${metadata.namespace}.svc:${port}`;
}

function nameOf({ row, name }: Workload): string {
  return `${row.kind} ${name}`;
}

function notReady({ workload, pods }: EndpointFacts): string {
  const what = pods.length === 0 ? 'has no running pod' : 'has no pod that is ready';
  return `${nameOf(workload)} ${what}; its card is fetched as soon as one is`;
}

function unselected({ workload }: EndpointFacts, { name }: Candidate): EndpointResult {
  const message = `Service ${name} selects no pod of ${nameOf(workload)} that is ready; the card is fetched as soon as it does`;
  return { reason: 'WorkloadNotReady', message };
}

function noPortMessage({ workload, services }: EndpointFacts): string {
  const [first] = services;
  const through =
    first === undefined
      ? `no Service of namespace ${workload.namespace} selects its pods`
      : `none of the Services that select its pods has a port for it (${services.slice(0, 3).map(described).join('; ')})`;
  return `Cannot find the port on which ${nameOf(workload)} serves its card: ${through}, and the containers of its ready pods declare no port for it. Name a port a2a, or set annotation ${annotations.port} on the Service`;
}

function described({ metadata, spec }: Service): string {
  if (spec?.type === 'ExternalName') return `${metadata.name} is an ExternalName, which is not followed`;
  const ports = (spec?.ports ?? []).map(({ name, port }) => portText({ name, number: port }));
  return `${metadata.name}: ${ports.length === 0 ? 'no ports' : ports.slice(0, 8).join(', ')}`;
}
