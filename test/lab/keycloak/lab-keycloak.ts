// The identity provider of a lab: a Keycloak beside the cluster, which pods reach by the name of a Service, and later commands find again.
import { join } from 'node:path';
import { exclusively } from '../exclusive.ts';
import { labDir } from '../locations.ts';
import { applyTo, nodeLab, type Outside, serviceOutside } from '../outside-service.ts';
import { besideLab, endBeside, theLab } from '../owner.ts';
import { isRunning } from '../process-identity.ts';
import { type Report, timed } from '../progress.ts';
import type { KeycloakAdmin } from './admin.ts';
import { adminIn, startKeycloak } from './keycloak.ts';

/** The URL at which pods reach Keycloak. It is also the base of the issuer in its tokens. */
export const providerUrl = 'http://keycloak.idp.svc:8080';

/** Returns the lab's running Keycloak, or starts one with the data of the previous run. */
export async function ensureLabKeycloak(lab: string, report: Report): Promise<KeycloakAdmin> {
  const state = nodeLab(lab, 'Keycloak');
  const owner = theLab(lab, 'keycloak');
  const onWait = (): void => report('Waiting for another command that starts the Keycloak of this lab …');
  return exclusively(`keycloak ${owner.dir}`, onWait, async () => {
    const runs = besideLab(lab).some((each) => each.component === 'keycloak' && isRunning(each));
    const running = runs ? adminIn(owner.dir, providerUrl) : undefined;
    if (running !== undefined) return running;
    // Stop any Keycloak that an interrupted start left behind.
    await endBeside(lab, ['keycloak']);
    const host = state.hostAddress;
    const trusted = [join(labDir(lab), 'certificates', 'ca.crt')];
    const start = () => startKeycloak({ host, hostname: providerUrl, owner, trusted });
    const { admin, url } = await timed(report, `starting Keycloak beside the lab "${lab}"`, start);
    await applyTo(lab, owner.dir, [
      publicIssuer,
      ...keycloakObjects({ address: host, port: Number(new URL(url).port) }),
    ]);
    return admin;
  });
}

const rbac = 'rbac.authorization.k8s.io';

/** Lets a Keycloak outside the cluster read the keys that sign ServiceAccount tokens. */
export const publicIssuer = {
  apiVersion: `${rbac}/v1`,
  kind: 'ClusterRoleBinding',
  metadata: { name: 'public-service-account-issuer' },
  roleRef: { apiGroup: rbac, kind: 'ClusterRole', name: 'system:service-account-issuer-discovery' },
  subjects: [{ apiGroup: rbac, kind: 'Group', name: 'system:unauthenticated' }],
};

/** The Service of `providerUrl`. */
export function keycloakObjects(to: Outside) {
  return serviceOutside({ namespace: 'idp', name: 'keycloak', port: 8080 }, to);
}
