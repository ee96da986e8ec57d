/**
 * Builds the `envoy-proxy` container. It proxies the pod's traffic, checks and exchanges tokens, handles mutual TLS and
 * fetches the pod's SPIFFE identity.
 */

import type { ContainerPort, EnvVar, Hook, Probe } from '../../../api/kubernetes.ts';
import { containers, healthPort, proxyPortName } from '../../../api/names.ts';
import { operatorAccess, quarantineFlag, quarantineVariable, streamPort } from '../../../api/sidecar-stream.ts';
import type { BuilderInput } from './builder-input.ts';
import { literals, sidecarEnv } from './env.ts';
import { type Ports, portRoles } from './ports.ts';
import { type Sidecar, sidecar, sidecarSecurity } from './sidecar.ts';
import {
  credentials,
  idpToken,
  idpTokenFile,
  type Mounted,
  mountPaths,
  operatorCredentials,
  spiffeSocket,
  workDirectory,
} from './volumes.ts';

/** The startup probe holds back the application containers until the proxy accepts traffic; their first calls would fail otherwise. */
export function envoyProxy(build: BuilderInput): Sidecar {
  const { effective, components, ports, nativeSidecars, following } = build;
  const { config } = effective;
  const client = oauthClient(build);
  return sidecar(
    {
      name: containers.envoyProxy,
      image: config.images.envoyProxy,
      imagePullPolicy: config.images.pullPolicy,
      args: argumentsOf(build),
      env: variablesOf(build, client.variables),
      ports: declaredPorts(ports),
      resources: config.resources.envoyProxy,
      securityContext: sidecarSecurity(build.ids),
      terminationMessagePolicy: 'FallbackToLogsOnError',
      startupProbe: probe('/readyz', ports.health, { periodSeconds: 1, failureThreshold: 120 }),
      livenessProbe: probe('/healthz', ports.health, { periodSeconds: 10, failureThreshold: 3 }),
      // This uses a query and not a path of its own, because older sidecars ignore a query but return 404 for an
      // unknown path.
      readinessProbe: probe('/readyz?serving', ports.health, { periodSeconds: 5, failureThreshold: 3 }),
      ...(nativeSidecars ? { restartPolicy: 'Always', lifecycle: { preStop: startDraining } } : {}),
    },
    [
      workDirectory,
      ...(components.spiffe.inject ? [spiffeSocket(config.spiffe)] : []),
      ...client.mounted,
      ...(following === undefined ? [] : [operatorCredentials(following.host)]),
    ],
  );
}

function variablesOf(build: BuilderInput, ofClient: Readonly<Record<string, string>>): readonly EnvVar[] {
  const { effective, ports, probes, applicationProbes, explicit, following } = build;
  return [
    ...sidecarEnv(build, build.federatedClientId === undefined ? [] : clientSettings),
    ...literals({
      WORKLOAD_KIND: build.workload.kind,
      WORKLOAD_NAME: build.workload.name,
      WORKLOAD_TYPE: build.workload.type,
      OUTBOUND_PORT: ports.outbound,
      INBOUND_PORT: ports.inbound,
      ADMIN_PORT: ports.admin,
      HEALTH_PORT: ports.health,
      APPLICATION_PORT: explicit?.applicationPort ?? '',
      OUTBOUND_PROXY: explicit?.isOutbound === false ? 'off' : '',
      PROBES: probes.length === 0 ? '' : JSON.stringify(probes),
      APPLICATION_PROBES: applicationProbes.length === 0 ? '' : JSON.stringify(applicationProbes),
      INBOUND_CARD_PATH: build.cardPath ?? '',
      INBOUND_REGISTERED_SCOPE: effective.registeredScope ?? '',
      [quarantineVariable]: build.quarantine ?? '',
      ...ofClient,
      CLIENT_ID: build.federatedClientId ?? '',
      [operatorAccess.addressVariable]: following === undefined ? '' : `${following.host}:${streamPort}`,
    }),
  ];
}

const argumentsOf = ({ quarantine }: BuilderInput): string[] =>
  quarantine ? [containers.envoyProxy, quarantineFlag] : [containers.envoyProxy];

/**
 * Returns the variables and mounts for the credentials of the proxy's OAuth client. With `service-account` only the
 * token is mounted, even if a client Secret still exists.
 */
function oauthClient(build: BuilderInput): { variables: Record<string, string>; mounted: readonly Mounted[] } {
  const { config } = build.effective;
  if (!build.components.credentials.inject) return { variables: {}, mounted: [] };
  if (config.identity.clientAuth === 'service-account') {
    return { variables: { IDP_TOKEN_FILE: idpTokenFile }, mounted: [idpToken(config)] };
  }
  const secret = config.clientRegistration.mode === 'sidecar' ? '' : build.credentialsSecret;
  return {
    variables: { CREDENTIALS_DIR: mountPaths.credentials, CREDENTIALS_SECRET: secret },
    mounted: [credentials(build)],
  };
}

/**
 * The variables that are written as literals when the client ID is fixed in the pod. A client ID and a token's audience
 * are valid only for one realm and one authentication method. The namespace's ConfigMap changes before pods are
 * replaced, and a container that restarts in between must not pick up the new values.
 */
const clientSettings = ['CLIENT_AUTH', 'ISSUER', 'JWKS_URL', 'TOKEN_URL'];

/**
 * A native sidecar gets SIGTERM only after the application has exited. This hook signals it when termination begins, so that it
 * drains callers' connections in time.
 */
const startDraining: Hook = { exec: { command: ['node', '-e', "process.kill(1, 'SIGUSR2')"] } };

/**
 * The port names have a prefix, so that a Service that targets an application port by name never selects a port of the
 * proxy.
 */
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
