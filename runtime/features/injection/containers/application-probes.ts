/**
 * Rewrites the application's TCP and HTTPS probes, which cannot work through the proxy. The kubelet probes the sidecar
 * instead, and the sidecar probes the application.
 */

import type { Container, PodSpec, Probe } from '../../../api/kubernetes.ts';
import {
  type ApplicationProbe,
  healthPath,
  maxApplicationProbes,
  probeIn,
  queryOf,
} from '../../../config/injection/application-probes.ts';
import { allContainers } from '../../../config/injection/components.ts';
import { isHttps, pathOf, portOf } from './probes.ts';

/** The probes that the sidecar forwards, and the port on which it accepts them. */
export interface Probing {
  readonly healthPort: number;
  /** Each probe encoded as a URL query. The sidecar forwards only the probes in this list. */
  readonly queries: readonly string[];
}

const kinds = ['startupProbe', 'livenessProbe', 'readinessProbe'] as const;

/**
 * Returns the distinct TCP and HTTPS probes on captured ports, encoded as queries. These need forwarding because the
 * proxy's listener would accept a TCP probe even if the application is down, and cannot read an HTTPS probe.
 */
export function applicationProbes(spec: PodSpec, uncaptured: readonly number[]): readonly string[] {
  const all = allContainers(spec)
    .flatMap((container) => kinds.map((kind) => forwardable(container[kind], container)))
    .filter((probe) => probe !== undefined)
    .filter(({ port }) => !uncaptured.includes(port));
  return [...new Set(all.map(queryOf))].slice(0, maxApplicationProbes);
}

/**
 * Points the forwarded probes at the sidecar and keeps their other fields. Returns the same container object if it has
 * no such probes.
 */
export function probedBySidecar(container: Container, { healthPort, queries }: Probing): Container {
  return withProbes(container, (probe) => {
    const found = forwardable(probe, container);
    if (found === undefined || !queries.includes(queryOf(found))) return probe;
    const { tcpSocket: _, httpGet, ...rest } = probe;
    const headers = httpGet?.httpHeaders === undefined ? {} : { httpHeaders: httpGet.httpHeaders };
    return { ...rest, httpGet: { path: healthPath(found), port: healthPort, scheme: 'HTTP', ...headers } };
  });
}

/** Reverses `probedBySidecar`. Named ports come back as numbers. */
export function probedByKubelet(container: Container, healthPort: number | undefined): Container {
  return withProbes(container, (probe) => {
    const { httpGet, ...rest } = probe;
    const { port, path = '' } = httpGet ?? {};
    const found = port === healthPort ? probeIn(path.replace(/^\/healthz\?/, '')) : undefined;
    if (found === undefined) return probe;
    return found.kind === 'tcp'
      ? { ...rest, tcpSocket: { port: found.port } }
      : { ...rest, httpGet: { ...httpGet, path: found.path, port: found.port, scheme: 'HTTPS' } };
  });
}

function withProbes(container: Container, change: (probe: Probe) => Probe): Container {
  const changed = kinds.flatMap((kind) => {
    const probe = container[kind];
    const other = probe && change(probe);
    return other === probe ? [] : [[kind, other] as const];
  });
  return changed.length === 0 ? container : { ...container, ...Object.fromEntries(changed) };
}

/**
 * Returns the probe as the sidecar would perform it. Returns undefined for other probe types, for other hosts, and for
 * ports or paths that cannot be forwarded.
 */
function forwardable(probe: Probe | undefined, container: Container): ApplicationProbe | undefined {
  const { tcpSocket, httpGet } = probe ?? {};
  const action = httpGet ?? tcpSocket;
  if (action === undefined || action.host || (httpGet !== undefined && !isHttps(httpGet))) return undefined;
  const port = portOf(action.port, container);
  if (port === undefined) return undefined;
  const what =
    httpGet === undefined ? ({ kind: 'tcp', path: '' } as const) : ({ kind: 'https', path: pathOf(httpGet) } as const);
  return probeIn(queryOf({ ...what, port }));
}
