/** A control plane with the operator, and a Keycloak with an empty realm behind a proxy that counts the operator's requests. */

import path from 'node:path';
import type { RegistrarText } from '../../runtime/config/schema/oauth-clients.ts';
import type { PlatformConfig } from '../../runtime/config/schema/platform.ts';
import { startFront } from '../identity-cluster/front.ts';
import { makeRealm } from '../identity-cluster/realm.ts';
import { startKeycloak } from '../lab/keycloak/keycloak.ts';
import { publicIssuer } from '../lab/keycloak/lab-keycloak.ts';
import { applyAll, platformObjects } from '../support/operator-platform.ts';
import { startBenchBed } from './bed.ts';
import { ends } from './cleanup.ts';
import type { World } from './world.ts';

export interface ClientsBedOptions {
  readonly clientAuth: PlatformConfig['identity']['clientAuth'];
  /** Undefined: the platform has no registrar. */
  readonly registrar: Partial<RegistrarText> | undefined;
}

export async function startClientsBed({ bundle }: World, { clientAuth, registrar }: ClientsBedOptions) {
  const bed = await startBenchBed({ name: 'clients', bundle, withControllerManager: true });
  const keycloak = await startKeycloak({ trusted: [path.join(bed.plane.certificatesDir, 'ca.crt')] });
  const front = await startFront(keycloak.url);
  const stop = ends(async () => {
    front.close();
    await Promise.all([keycloak.stop(), bed.stop()]);
  });
  const realm = await makeRealm(keycloak.admin, 'agents', bed.plane.server);
  const address = { url: front.url, realm: realm.name };
  const registrars = registrar === undefined ? [] : [{ ...address, ...registrar }];
  const objects = platformObjects(
    { config: { identity: { ...address, clientAuth }, oauthClients: { registrars } } },
    0,
  );
  await applyAll(bed.client, [
    publicIssuer,
    ...objects.filter(({ kind }) => /Role|ConfigMap|AdmissionPolicy/.test(kind)),
  ]);
  await bed.closeGates();
  return { bed, front, realm, stop };
}

export type ClientsBed = Awaited<ReturnType<typeof startClientsBed>>;
