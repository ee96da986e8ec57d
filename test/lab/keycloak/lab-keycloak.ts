// The identity provider of a lab: a Keycloak beside the cluster, which pods reach by the name of a Service, and later commands find again.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { ensureBinaries, pathOf } from '../build.ts';
import { noSuchLab } from '../chosen-lab.ts';
import { exclusively } from '../exclusive.ts';
import { LabError } from '../lab-error.ts';
import { labDir, labKubeconfigPath } from '../locations.ts';
import { besideLab, endBeside, theLab } from '../owner.ts';
import { isRunning } from '../process-identity.ts';
import { type Report, timed } from '../progress.ts';
import { runCommand } from '../run-command.ts';
import { existingLabs, isUp, type NodeLab, readState } from '../state.ts';
import type { KeycloakAdmin } from './admin.ts';
import { agentsRealm } from './agents-realm.ts';
import { adminIn, startKeycloak } from './keycloak.ts';

/** Where pods know it, and what its tokens call their issuer. */
export const providerUrl = 'http://keycloak.idp.svc:8080';

/** The lab's Keycloak: the one that runs, or a new one with what the one before kept. */
export async function ensureLabKeycloak(lab: string, report: Report): Promise<KeycloakAdmin> {
  const state = nodeLab(lab);
  const owner = theLab(lab, 'keycloak');
  const onWait = (): void => report('Waiting for another command that starts the Keycloak of this lab …');
  return exclusively(`keycloak ${owner.dir}`, onWait, async () => {
    const runs = besideLab(lab).some((each) => each.component === 'keycloak' && isRunning(each));
    const running = runs ? adminIn(owner.dir, providerUrl) : undefined;
    if (running !== undefined) return running;
    // One whose starter was interrupted.
    await endBeside(lab, ['keycloak']);
    const host = state.hostAddress;
    const trusted = [join(labDir(lab), 'certificates', 'ca.crt')];
    const start = () => startKeycloak({ host, hostname: providerUrl, owner, trusted });
    const { admin, url } = await timed(report, `starting Keycloak beside the lab "${lab}"`, start);
    await apply(lab, owner.dir, [publicIssuer, ...keycloakObjects({ address: host, port: Number(new URL(url).port) })]);
    return admin;
  });
}

/** A token of the lab's user, good for an hour. An audience that is no client of the operator's gets a scope first. */
export async function labToken(lab: string, audience: string, report: Report): Promise<string> {
  const realm = await agentsRealm(await ensureLabKeycloak(lab, report), 3600);
  const token = await realm.agentToken(audience);
  if (token !== undefined) return token;
  await realm.allowAudience(audience);
  return realm.userToken(audience);
}

function nodeLab(name: string): NodeLab {
  const state = readState(name);
  if (state === undefined) throw new LabError(noSuchLab(name, existingLabs(), 'up'));
  if (state.kind === 'node' && isUp(state)) return state;
  throw new LabError(`The lab "${name}" is not up with a node, and Keycloak is there for what runs on one.`);
}

async function apply(lab: string, dir: string, objects: readonly object[]): Promise<void> {
  const kubectl = pathOf(await ensureBinaries(['kubectl'], () => {}), 'kubectl');
  const file = join(dir, 'objects.json');
  writeFileSync(file, JSON.stringify({ apiVersion: 'v1', kind: 'List', items: objects }));
  const how = ['apply', '--server-side', '--force-conflicts', '--validate=false', '--field-manager=lab', '-f', file];
  await runCommand(kubectl, [`--kubeconfig=${labKubeconfigPath(lab)}`, ...how]);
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

/** A Service that leads out of the cluster, to one address. */
export function keycloakObjects({ address, port }: { readonly address: string; readonly port: number }) {
  const [namespace, name] = ['idp', 'keycloak'];
  const ports = [{ name: 'http', port, protocol: 'TCP' }];
  return [
    { apiVersion: 'v1', kind: 'Namespace', metadata: { name: namespace } },
    {
      apiVersion: 'v1',
      kind: 'Service',
      metadata: { namespace, name },
      spec: { ports: [{ name: 'http', port: 8080, targetPort: port, protocol: 'TCP' }] },
    },
    {
      apiVersion: 'discovery.k8s.io/v1',
      kind: 'EndpointSlice',
      metadata: { namespace, name: `${name}-1`, labels: { 'kubernetes.io/service-name': name } },
      addressType: 'IPv4',
      endpoints: [{ addresses: [address], conditions: { ready: true } }],
      ports,
    },
  ];
}
