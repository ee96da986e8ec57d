/** Agents with every kind of Keycloak client that the operator registers, and how those are recorded. Importing this starts Keycloak. */

import assert from 'node:assert/strict';
import type { TestContext } from 'node:test';
import { realm, routesTo, type Scenario, scenario } from '../../identity-cluster/bed.ts';
import { audiencesOf, bySecret, type StoredClient, tokenFrom } from '../../identity-cluster/realm.ts';
import { client, keycloak, plane } from '../../identity-cluster/server.ts';
import { kubectl } from '../../policy-cluster/kubectl.ts';
import type { Stored } from '../cluster/restore.ts';

export interface Registered {
  readonly scopes: readonly { readonly id: string; readonly name: string }[];
  /** With their secrets, their mappers and the names of their scopes. */
  readonly clients: readonly StoredClient[];
  readonly objects: readonly Stored[];
}

/** Each release has namespaces of its own, and all of its names in Keycloak contain this one. */
const namespaceOf = (release: string) => `of-${release}`;
const applicationOf = (namespace: string) => `${namespace}-application`;
/** The audiences of a tool, and of an agent in another namespace that logs in with its ServiceAccount. */
const calleesOf = (namespace: string) => [`${namespace}/forecast`, `system:serviceaccount:${namespace}-b:default`];

/** Its operator has not started yet. */
export function scenarioOf(t: TestContext, release: string): Promise<Scenario> {
  const namespace = namespaceOf(release);
  return scenario(t, namespace, { registrar: { userClients: [applicationOf(namespace)] }, isIdle: true });
}

export async function registeredIn({ namespace }: Scenario): Promise<Registered> {
  const kinds = 'deployments,agentruntimes,configmaps,secrets';
  const { stdout } = await kubectl(plane, ['get', kinds, '-A', '-o', 'json', '--show-managed-fields']);
  const objects = (JSON.parse(stdout) as { items: Stored[] }).items.filter(
    ({ metadata }) => metadata.namespace?.startsWith(namespace) && metadata.name !== 'kube-root-ca.crt',
  );
  const scopes = (await realm.request('GET', '/client-scopes')) as Registered['scopes'];
  const clients = (await realm.request('GET', `/clients?search=true&clientId=${namespace}`)) as Registered['clients'];
  return { scopes: scopes.filter(({ name }) => name.includes(namespace)), clients, objects };
}

/** A user's token has the audiences of both agents. One exchanges it for each of its callees, and the other can log in. */
export async function assertCallsWork(it: Scenario): Promise<void> {
  const { namespace, issuer } = it;
  const { clientId: id, secret } = await realm.client(applicationOf(namespace));
  const subject = await tokenFrom(issuer, bySecret({ id, secret: String(secret) }));
  const [, vault] = calleesOf(namespace);
  assert.deepEqual(
    audiencesOf(subject).filter((audience) => audience.includes(namespace)),
    [`${namespace}/weather`, vault],
  );
  for (const audience of calleesOf(namespace)) {
    assert.deepEqual(audiencesOf(await tokenFrom(issuer, await it.secretAuth('weather'), { subject, audience })), [
      audience,
    ]);
  }
  const assertion = await client.createToken({ namespace: `${namespace}-b`, name: 'default' }, issuer);
  await tokenFrom(issuer, { method: 'jwt-bearer', assertion });
}

/** As JSON, in which Keycloak's address is written `@URL@`. */
export async function recordClients(t: TestContext, release: string): Promise<string> {
  const it = await scenarioOf(t, release);
  const [namespace, other] = [it.namespace, `${it.namespace}-b`];
  await keycloak.admin.createClient(realm.name, { id: applicationOf(namespace) });
  await it.defaults(routesTo(...calleesOf(namespace)));
  await it.defaults({ identity: { clientAuth: 'service-account' } }, other);
  await it.start();
  await it.enrol('forecast', { spec: { type: 'tool' } });
  await it.enrol('vault', { namespace: other, spec: { identity: { callers: [`${namespace}/weather`] } } });
  await it.enrol('weather');
  await it.until('weather', 'AudiencesGranted', 'True Granted');
  for (const name of ['weather', 'forecast', `${other}/vault`]) await it.until(name, 'Ready', 'True Configured');
  await it.resync();
  await assertCallsWork(it);
  return `${JSON.stringify(await registeredIn(it)).replaceAll(it.address.url, '@URL@')}\n`;
}
