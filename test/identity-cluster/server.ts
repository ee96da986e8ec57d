/** The API server and the Keycloak of this folder's suites. They start when this is imported, and end after the last test. */

import path from 'node:path';
import { after } from 'node:test';
import { borrowControlPlane } from '../lab/control-plane.ts';
import { startKeycloak } from '../lab/keycloak/keycloak.ts';
import { publicIssuer } from '../lab/keycloak/lab-keycloak.ts';
import { createBed, portOf, reach } from '../support/engine-bed.ts';
import { applyAll } from '../support/operator-platform.ts';
import { serverOptions } from './server-options.ts';

export const plane = await borrowControlPlane({ name: 'identity', withControllerManager: true });
const { certificatesDir } = plane;
/** The administrator's. */
export const { client, transport } = createBed(reach({ port: portOf(plane), certificatesDir }));
await applyAll(client, [publicIssuer]);
/** It can read the keys of the API server's ServiceAccount tokens. */
export const keycloak = await startKeycloak({
  ...serverOptions.keycloak,
  trusted: [path.join(certificatesDir, 'ca.crt')],
});
after(async () => {
  await Promise.all([keycloak.stop(), client.close()]);
  await plane.stop();
});
