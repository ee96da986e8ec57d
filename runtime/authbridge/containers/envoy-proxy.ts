/** The proxy container: captured or explicit traffic, tokens, mutual TLS, and the pod's SPIFFE identity. */

import type { ContainerPort, Hook, Probe } from '../../api/kubernetes.ts';
import { containers, healthPort, proxyPortName } from '../../api/names.ts';
import type { BuilderInput } from './builder-input.ts';
import { literals, sidecarEnv } from './env.ts';
import { type Ports, portRoles } from './ports.ts';
import { type Sidecar, sidecar, sidecarSecurity } from './sidecar.ts';
import { credentials, mountPaths, spiffeSocket, workDirectory } from './volumes.ts';

/** The startup probe holds back the application containers until the proxy accepts traffic; their first calls would fail otherwise. */
export function envoyProxy(build: BuilderInput): Sidecar {
  const { effective, components, ports, probes, applicationProbes, explicit, nativeSidecars } = build;
  const { config } = effective;
  const hasCredentials = components.credentials.inject;
  const isRegistering = config.clientRegistration.mode === 'sidecar';
  return sidecar(
    {
      name: containers.envoyProxy,
      image: config.images.envoyProxy,
      imagePullPolicy: config.images.pullPolicy,
      args: [containers.envoyProxy],
      env: [
        ...sidecarEnv(build),
        ...literals({
          OUTBOUND_PORT: ports.outbound,
          INBOUND_PORT: ports.inbound,
          ADMIN_PORT: ports.admin,
          HEALTH_PORT: ports.health,
          APPLICATION_PORT: explicit?.applicationPort ?? '',
          OUTBOUND_PROXY: explicit?.isOutbound === false ? 'off' : '',
          PROBES: probes.length === 0 ? '' : JSON.stringify(probes),
          APPLICATION_PROBES: applicationProbes.length === 0 ? '' : JSON.stringify(applicationProbes),
          INBOUND_CARD_PATH: build.cardPath ?? '',
          CREDENTIALS_DIR: hasCredentials ? mountPaths.credentials : '',
          CREDENTIALS_SECRET: hasCredentials && !isRegistering ? build.credentialsSecret : '',
        }),
      ],
      ports: declaredPorts(ports),
      resources: config.resources.envoyProxy,
      securityContext: sidecarSecurity(build.ids),
      terminationMessagePolicy: 'FallbackToLogsOnError',
      startupProbe: probe('/readyz', ports.health, { periodSeconds: 1, failureThreshold: 120 }),
      livenessProbe: probe('/healthz', ports.health, { periodSeconds: 10, failureThreshold: 3 }),
      readinessProbe: probe('/readyz', ports.health, { periodSeconds: 5, failureThreshold: 3 }),
      ...(nativeSidecars ? { restartPolicy: 'Always', lifecycle: { preStop: podEnds } } : {}),
    },
    [
      workDirectory,
      ...(components.spiffe.inject ? [spiffeSocket(config.spiffe)] : []),
      ...(hasCredentials ? [credentials(build)] : []),
    ],
  );
}

/**
 * A native sidecar gets SIGTERM only after the application has exited. This hook signals it when termination begins, so that it
 * drains callers' connections in time.
 */
const podEnds: Hook = { exec: { command: ['node', '-e', "process.kill(1, 'SIGUSR2')"] } };

/** Prefixed names: a Service that names a port of the application must never find ours. */
function declaredPorts(ports: Ports): readonly ContainerPort[] {
  const names = {
    outbound: 'rossoctl-out',
    inbound: proxyPortName,
    admin: 'rossoctl-admin',
    health: healthPort,
  };
  return portRoles.map((role) => ({ name: names[role], containerPort: ports[role], protocol: 'TCP' }));
}

/** An HTTP probe on the health port. */
export function probe(path: string, port: number, timing: Pick<Probe, 'periodSeconds' | 'failureThreshold'>): Probe {
  return { httpGet: { path, port }, timeoutSeconds: 2, ...timing };
}
