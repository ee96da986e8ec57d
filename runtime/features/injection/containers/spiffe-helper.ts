/** Builds the `spiffe-helper` container, which fetches the SPIFFE identity of a pod that has no proxy. */

import { containers, healthPort } from '../../../api/names.ts';
import type { BuilderInput } from './builder-input.ts';
import { literals, sidecarEnv } from './env.ts';
import { probe } from './envoy-proxy.ts';
import { type Sidecar, sidecar, sidecarSecurity } from './sidecar.ts';
import { mountPaths, spiffeSocket, svidDirectory } from './volumes.ts';

/** The container has no startup probe, so that the application starts even if its identity is issued late. */
export function spiffeHelper(build: BuilderInput): Sidecar {
  const { effective, ports, nativeSidecars } = build;
  const { config } = effective;
  return sidecar(
    {
      name: containers.spiffeHelper,
      image: config.images.sidecar,
      imagePullPolicy: config.images.pullPolicy,
      args: [containers.spiffeHelper],
      env: [...sidecarEnv(build), ...literals({ HEALTH_PORT: ports.health, SVID_DIR: mountPaths.svid })],
      ports: [{ name: healthPort, containerPort: ports.health, protocol: 'TCP' }],
      resources: config.resources.spiffeHelper,
      securityContext: sidecarSecurity(build.ids),
      terminationMessagePolicy: 'FallbackToLogsOnError',
      livenessProbe: probe('/healthz', ports.health, { periodSeconds: 10, failureThreshold: 3 }),
      ...(nativeSidecars ? { restartPolicy: 'Always' } : {}),
    },
    [spiffeSocket(config.spiffe), svidDirectory],
  );
}
