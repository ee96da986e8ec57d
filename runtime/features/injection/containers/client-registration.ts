/**
 * Builds the `client-registration` container, which registers the workload as an OAuth client when
 * `clientRegistration.mode` is `sidecar`.
 */

import { containers } from '../../../api/names.ts';
import type { BuilderInput } from './builder-input.ts';
import { literals, sidecarEnv } from './env.ts';
import { type Sidecar, sidecar, sidecarSecurity } from './sidecar.ts';
import { adminCredentials, mountPaths, spiffeSocket, writtenCredentials } from './volumes.ts';

/** Only this container gets the admin credentials. They are mounted as files and never put in its environment. */
export function clientRegistration(build: BuilderInput): Sidecar {
  const { effective, components, clientId, nativeSidecars } = build;
  const { config } = effective;
  const admin = adminCredentials(config.identity);
  return sidecar(
    {
      name: containers.clientRegistration,
      image: config.images.sidecar,
      imagePullPolicy: config.images.pullPolicy,
      args: [containers.clientRegistration],
      env: [
        ...sidecarEnv(build),
        ...literals({
          CLIENT_ID: clientId,
          CREDENTIALS_DIR: mountPaths.credentials,
          ADMIN_CREDENTIALS_DIR: mountPaths.adminCredentials,
        }),
      ],
      resources: config.resources.clientRegistration,
      securityContext: sidecarSecurity(build.ids),
      ...(nativeSidecars ? { restartPolicy: 'Always' } : {}),
    },
    [
      writtenCredentials,
      ...(admin === undefined ? [] : [admin]),
      ...(components.spiffe.inject ? [spiffeSocket(config.spiffe)] : []),
    ],
  );
}
