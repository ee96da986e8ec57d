/**
 * Lists the requests with which the kubelet probes the application containers. The proxy lets these requests through
 * without a token.
 */

import type { Container, PodSpec, Probe } from '../../../api/kubernetes.ts';
import { allContainers } from '../../../config/injection/components.ts';

/** An entry of the sidecar's `PROBES` variable. */
export interface ProbedPath {
  readonly port: number;
  readonly path: string;
}

const grpcHealth = '/grpc.health.v1.Health/Check';
/** The sidecar accepts at most this many paths. Further ones must be listed in `identity.bypassPaths`. */
const maxPaths = 64;
/** The sidecar does not start with a longer path. */
const maxPathLength = 1_024;

/**
 * The distinct HTTP and gRPC probes, in order. Lifecycle hooks are excluded because they have side effects and would be open to
 * anyone. Unknown port names are skipped, since the kubelet cannot probe them either. For TCP and HTTPS see
 * `application-probes.ts`.
 */
export function probedPaths(spec: PodSpec): readonly ProbedPath[] {
  const all = allContainers(spec)
    .flatMap((container) => probesOf(container).flatMap((probe) => pathsOf(probe, container)))
    .filter(({ path }) => path.length <= maxPathLength);
  const distinct = new Map(all.map((probed) => [`${probed.port} ${probed.path}`, probed]));
  return [...distinct.values()].slice(0, maxPaths);
}

export function probesOf({ startupProbe, livenessProbe, readinessProbe }: Container): readonly Probe[] {
  return [startupProbe, livenessProbe, readinessProbe].flatMap((probe) => probe ?? []);
}

function pathsOf({ httpGet, grpc }: Probe, container: Container): readonly ProbedPath[] {
  if (grpc !== undefined) return [{ port: grpc.port, path: grpcHealth }];
  if (httpGet === undefined || isHttps(httpGet)) return [];
  const port = portOf(httpGet.port, container);
  return port === undefined ? [] : [{ port, path: pathOf(httpGet) }];
}

type HttpGet = NonNullable<Probe['httpGet']>;

/** The comparison ignores case, as the kubelet does. */
export function isHttps({ scheme }: HttpGet): boolean {
  return scheme?.toUpperCase() === 'HTTPS';
}

/** The path as the kubelet requests it. */
export function pathOf({ path = '' }: HttpGet): string {
  return path.startsWith('/') ? path : `/${path}`;
}

/** Resolves a probe port as the kubelet does, which reads quoted digits as a number. Undefined for an unknown name. */
export function portOf(port: number | string, { ports }: Container): number | undefined {
  if (typeof port === 'number') return port;
  if (/^\d{1,5}$/.test(port)) return Number(port);
  return ports?.find(({ name }) => name === port)?.containerPort;
}
