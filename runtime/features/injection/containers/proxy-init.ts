/** Builds the `proxy-init` container, which sets up the iptables rules that redirect the pod's traffic to the proxy. */

import { containers } from '../../../api/names.ts';
import type { BuilderInput } from './builder-input.ts';
import { literals } from './env.ts';
import { proxyInitSecurity, type Sidecar, sidecar } from './sidecar.ts';
import { runDirectory } from './volumes.ts';

/** The health and admin ports are never redirected. Further exclusions come from the pod's annotations. */
export function proxyInit({ effective: { config }, ids, ports, exclusions }: BuilderInput): Sidecar {
  return sidecar(
    {
      name: containers.proxyInit,
      image: config.images.proxyInit,
      imagePullPolicy: config.images.pullPolicy,
      args: [containers.proxyInit],
      env: literals({
        PROXY_PORT: ports.outbound,
        INBOUND_PROXY_PORT: ports.inbound,
        ADMIN_PORT: ports.admin,
        HEALTH_PORT: ports.health,
        PROXY_UID: ids.user,
        OUTBOUND_PORTS_EXCLUDE: exclusions.outbound.join(','),
        INBOUND_PORTS_EXCLUDE: exclusions.inbound.join(','),
      }),
      resources: config.resources.proxyInit,
      securityContext: proxyInitSecurity,
      terminationMessagePolicy: 'FallbackToLogsOnError',
    },
    [runDirectory],
  );
}
