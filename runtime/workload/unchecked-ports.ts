/** Finds the ports of a Service at which calls reach the application without passing the proxy. */

import type { Pod, Service } from '../api/kubernetes.ts';
import { annotations, proxyPortName } from '../api/names.ts';
import { cardPort, isTcp, type ServedPort, targetPortOf } from './ports.ts';

/** A pod or a pod template. */
export type PodShape = Pick<Pod, 'spec'> & { readonly metadata?: Pod['metadata'] | undefined };

export interface ProxySetup {
  /** The proxy's port in mode `proxy-sidecar`. Undefined in mode `envoy-sidecar`, which captures every port. */
  readonly explicitPort: number | undefined;
  /** The ports that the pod's annotation excludes from the proxy. */
  readonly excluded: readonly number[];
}

export interface UncheckedPort {
  readonly service: Service;
  /** The port that callers use. */
  readonly port: number;
  /** The port of the pod that the calls reach. */
  readonly reached: number | string;
  /** The bypass seems deliberate, because the pod excludes this port or the port serves something like metrics. */
  readonly isIntended: boolean;
}

/** `service` must select the pod. */
export function uncheckedPorts(
  pod: PodShape,
  service: Service,
  { explicitPort, excluded }: ProxySetup,
): readonly UncheckedPort[] {
  const main = applicationPorts(pod).find((port) => port !== explicitPort);
  return servedPorts(service).flatMap((served) => {
    const reached = reachedPort(pod, service, served);
    const isExcluded = excluded.includes(Number(reached));
    if (!isExcluded && (explicitPort === undefined || isOfProxy(pod, reached, explicitPort))) return [];
    const isForSomethingElse = reached !== main && cardPort([served]) === undefined;
    return [{ service, port: served.number, reached, isIntended: isExcluded || isForSomethingElse }];
  });
}

/**
 * Says which Service lets callers in without a token, and what to do about it. Returns undefined if no Service does so
 * by mistake.
 */
export function bypassMessage(pod: PodShape, services: readonly Service[], setup: ProxySetup): string | undefined {
  return bypassParts(pod, services, setup)?.join(' ');
}

/** Returns the text of `bypassMessage` in two parts, each short enough for an admission warning. */
export function bypassParts(
  pod: PodShape,
  services: readonly Service[],
  setup: ProxySetup,
): readonly [cause: string, remedy: string] | undefined {
  const found = services
    .flatMap((service) => uncheckedPorts(pod, service, setup))
    .find(({ isIntended }) => !isIntended);
  const { explicitPort } = setup;
  if (found === undefined || explicitPort === undefined) return undefined;
  const { service, reached } = found;
  const cause = `Callers need no token: Service ${service.metadata.name} leads to port ${reached}`;
  const otherwise = `If that port is meant to be open, list it in the pod annotation ${annotations.inboundPortsExclude}.`;
  if (applicationPorts(pod).includes(explicitPort)) {
    return [
      `${cause}, and the proxy has to use another port than ${explicitPort}, which the application declares.`,
      `Move the application to another port, and set targetPort: ${explicitPort} on the Service.`,
    ];
  }
  const step = isHeadless(service)
    ? `The Service is headless, so callers connect to its port on the pod itself: set both port and targetPort to ${explicitPort}.`
    : `Set targetPort: ${explicitPort} on the Service.`;
  return [`${cause}, and mode proxy-sidecar checks tokens only at port ${explicitPort}.`, `${step} ${otherwise}`];
}

function servedPorts({ spec }: Service): readonly ServedPort[] {
  return (spec?.ports ?? []).map(({ port, ...rest }) => ({ ...rest, number: port })).filter(isTcp);
}

function isHeadless({ spec }: Service): boolean {
  return spec?.clusterIP === 'None';
}

/**
 * A headless Service does not translate ports, so its callers reach the application directly if the application
 * declares the Service's port.
 */
function reachedPort(pod: PodShape, service: Service, served: ServedPort): number | string {
  if (isHeadless(service) && applicationPorts(pod).includes(served.number)) return served.number;
  return targetPortOf(pod as Pod, served) ?? String(served.targetPort);
}

/**
 * Whether the port is the proxy's. If the application declares the proxy's usual port, the proxy moves to another one,
 * and only the port's name still leads to the proxy.
 */
function isOfProxy(pod: PodShape, reached: number | string, explicitPort: number): boolean {
  const actual = targetPortOf(pod as Pod, { number: 0, targetPort: proxyPortName });
  return (
    reached === proxyPortName || (reached === (actual ?? explicitPort) && !applicationPorts(pod).includes(reached))
  );
}

/**
 * Returns the application's declared TCP ports. The first is the port to which the proxy forwards calls: the one named
 * `a2a`, else `http`, else the first declared.
 */
function applicationPorts({ spec }: PodShape): readonly number[] {
  const declared = spec.containers
    .flatMap(({ ports = [] }) => ports)
    .filter((port) => isTcp(port) && port.name !== proxyPortName);
  const preferred = ['a2a', 'http'].flatMap((wanted) => declared.filter(({ name }) => name === wanted));
  return [...preferred, ...declared].map(({ containerPort }) => containerPort);
}
