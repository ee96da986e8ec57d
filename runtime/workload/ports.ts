/**
 * Guesses which port of a pod or Service serves the agent and its card. It prefers the port named `a2a`, then `http`,
 * and then the first port that does not seem to have another purpose.
 */

import type { Container, Pod } from '../api/kubernetes.ts';

export interface Port {
  readonly name?: string | undefined;
  readonly number: number;
  readonly protocol?: string | undefined;
}

/** A Service port. `targetPort` is a number or the name of a container port. */
export interface ServedPort extends Port {
  readonly targetPort?: number | string | undefined;
}

/** Preferred port names, best first. */
const cardNames: readonly string[] = ['a2a', 'http'];

/** Words in a port name (`grpc-health`, `http-metrics`) that indicate another purpose or protocol. */
const otherWords: ReadonlySet<string> = new Set(
  (
    'metrics prometheus prom monitoring telemetry stats otlp admin debug pprof ' +
    'health healthz healthcheck probe probes readiness liveness grpc grpcs https tls'
  ).split(' '),
);

/**
 * The ports of Prometheus and of the metrics and health checks of Istio's sidecar. Such a port is chosen only if it has
 * one of `cardNames`.
 */
const otherNumbers: ReadonlySet<number> = new Set([9090, 15020, 15021, 15090]);

/** Considers only TCP ports. Returns undefined if none is likely to serve a card. */
export function cardPort<P extends Port>(ports: readonly P[]): P | undefined {
  const tcp = ports.filter(isTcp);
  const named = cardNames.map((name) => tcp.find((port) => port.name === name)).find((port) => port !== undefined);
  return named ?? tcp.find((port) => !isForSomethingElse(port));
}

export function isTcp({ protocol }: Pick<Port, 'protocol'>): boolean {
  return protocol === undefined || protocol === 'TCP';
}

/** Formats a port as `a2a 8080`, or as `8080` if it has no name. */
export function portText({ name, number }: Port): string {
  return name === undefined || name === '' ? `${number}` : `${name} ${number}`;
}

function isForSomethingElse({ name = '', number }: Port): boolean {
  return otherNumbers.has(number) || name.split('-').some((word) => otherWords.has(word));
}

/**
 * Resolves a Service's `targetPort` on this pod in the same way as Kubernetes (`FindPort`). A name is looked up among
 * the TCP ports of the containers and then of the native sidecars. Returns undefined if no port has that name.
 */
export function targetPortOf({ spec }: Pod, { number, targetPort = 0 }: ServedPort): number | undefined {
  if (typeof targetPort === 'number') return targetPort === 0 ? number : targetPort;
  const sidecars = (spec.initContainers ?? []).filter(({ restartPolicy }) => restartPolicy === 'Always');
  return portsOf([...spec.containers, ...sidecars]).find((port) => isTcp(port) && port.name === targetPort)?.number;
}

/** The likely card port of a pod without a Service. Init containers are ignored. */
export function declaredPortOf({ spec }: Pod): Port | undefined {
  return cardPort(portsOf(spec.containers));
}

function portsOf(containers: readonly Container[]): readonly Port[] {
  return containers
    .flatMap(({ ports = [] }) => ports)
    .map(({ name, containerPort, protocol }) => ({ name, number: containerPort, protocol }));
}
