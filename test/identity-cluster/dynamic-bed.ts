/** A scenario whose registrar has the provider `oidc`. */

import assert from 'node:assert/strict';
import type { TestContext } from 'node:test';
import { kinds } from '../../runtime/api/kinds.ts';
import { annotations, install, labels } from '../../runtime/api/names.ts';
import { eventually, metric } from '../support/engine-bed.ts';
import { applyAll } from '../support/operator-platform.ts';
import { installed, realm, resyncMs, type Scenario, scenario, secretWith } from './bed.ts';
import type { Seen } from './front.ts';
import { bySecret, type StoredClient, tokenFrom } from './realm.ts';
import { client } from './server.ts';

export const own = install.namespace;
const registrar = { provider: 'oidc', credentialsSecret: 'initial' } as const;
const roles = (objects: ReturnType<typeof installed>) => objects.filter(({ kind }) => kind === 'Role');
export const isRegistration = ({ method, path }: Seen) => method === 'POST' && path.includes('clients-registrations');

/** Keycloak takes the token only under the host name by which it was asked for. */
export async function allowClients({ issuer }: Pick<Scenario, 'issuer'>, count: number): Promise<void> {
  const bearer = await tokenFrom(issuer, bySecret(realm.registrar));
  const answer = await fetch(`${issuer.replace('/realms/', '/admin/realms/')}/clients-initial-access`, {
    method: 'POST',
    headers: { authorization: `Bearer ${bearer}`, 'content-type': 'application/json' },
    body: JSON.stringify({ count, expiration: 3600 }),
  });
  const { token } = (await answer.json()) as { readonly token: string };
  await applyAll(client, [secretWith(own, 'initial', { 'initial-access-token.txt': token })]);
}

export const named = async (name: string) =>
  ((await realm.request('GET', '/clients?max=1000')) as readonly StoredClient[]).filter((each) => each.name === name);

/** `issuer`: Keycloak's realm if there is none. */
export async function dynamic(t: TestContext, namespace: string, count: number, issuer?: string) {
  const it = await scenario(t, namespace, { isIdle: true });
  const url = issuer ?? it.issuer;
  await applyAll(client, roles(installed({ ...registrar, url })));
  t.after(() => applyAll(client, roles(installed())));
  await allowClients(it, count);
  const configure = (origins: readonly string[] = []) =>
    it.configure({
      config: {
        identity: { provider: 'oidc', url, jwksUrl: `${url}/keys` },
        tokenExchange: { tokenUrl: `${url}/token` },
        oauthClients: { registrars: [{ ...registrar, url, origins }] },
      },
    });
  await configure();
  await it.start();
  const valueOf = (name: string) => metric(it.running(), name);
  const untilSettled = () =>
    eventually(async () => (await valueOf(`rossoctl_oauth_clients_queued{realm="${url}"}`)) === 0);
  const discoveries = () => valueOf(`rossoctl_idp_requests_total{realm="${url}",operation="discovery",result="200"}`);
  return {
    ...it,
    configure,
    idOf: async (name: string) => (await it.runtime(name)).status?.identity?.clientId ?? '',
    record: async (name: string) => {
      const { items } = await client.list(kinds.secret, { namespace: own, labels: labels.issuer });
      return items.find(
        ({ metadata }) => metadata.annotations?.[annotations.workload] === `${namespace}/Deployment/${name}`,
      );
    },
    resync: async () => {
      await untilSettled();
      const before = await discoveries();
      it.clock.skip(resyncMs);
      await eventually(async () => (await discoveries()) !== before);
      await untilSettled();
    },
    /** Lets back-offs pass until `check` holds. */
    retrying: (check: () => Promise<unknown>) =>
      eventually(async () => {
        it.clock.skip(30_000);
        return (await check()) !== false;
      }),
    untilSays: (name: string, wanted: string, pattern: RegExp) =>
      eventually(async () => assert.match(await it.until(name, 'ClientRegistered', wanted), pattern)),
  };
}
