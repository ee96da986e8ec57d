/** The node's realm as `rossoctl prepare-realm --spiffe` leaves it, and the platform's registrar for it. */

import assert from 'node:assert/strict';
import { createServer } from 'node:http';
import { parse } from 'yaml';
import { kinds } from '../../runtime/api/kinds.ts';
import { configMaps, install } from '../../runtime/api/names.ts';
import { textAt } from '../../runtime/cli/prepare-realm/keycloak.ts';
import type { PartialConfig } from '../../runtime/config/schema/platform.ts';
import type { LabSpire } from '../lab/spire/lab-spire.ts';
import { cli } from '../runtime/cli/run-cli.ts';
import { listening } from '../runtime/process/fixtures.ts';
import { type Provider, providerUrl, realm } from '../support/identity-provider.ts';
import type { SidecarNode } from './bed.ts';

export interface Started {
  readonly node: SidecarNode;
  readonly spire: LabSpire;
  readonly provider: Provider;
}

/** Returns the settings that the command prints. SPIRE's bundle is served until the node stops. */
export async function prepareRealm({ node, spire, provider }: Started): Promise<PartialConfig> {
  const bundle = await spire.bundleSpiffeJson();
  const server = createServer((_, reply) => reply.setHeader('content-type', 'application/json').end(bundle));
  const port = await listening({ after: (close) => node.stopped.addEventListener('abort', close) }, server);
  const flags = {
    url: providerUrl,
    realm,
    spiffe: spire.trustDomain,
    bundle: `http://127.0.0.1:${port}/`,
    kubeconfig: node.kubeconfig,
    'admin-url': provider.url,
    'admin-client': 'preparer',
    'admin-password-file': '-',
  };
  const argv = ['prepare-realm', '--apply', ...Object.entries(flags).map(([name, value]) => `--${name}=${value}`)];
  const { code, out, err } = await cli(argv, await administratorSecret(provider));
  assert.equal(code, 0, err);
  return parse(out) as PartialConfig;
}

async function administratorSecret({ admin }: Provider): Promise<string> {
  const { secret } = await admin.createClient('master', { id: 'preparer' });
  const read = (path: string) => admin.request('GET', `/realms/master${path}`);
  const [account] = (await read('/users?username=service-account-preparer&exact=true')) as readonly unknown[];
  const roles = [await read('/roles/admin')];
  await admin.request('POST', `/realms/master/users/${textAt(account, 'id')}/role-mappings/realm`, roles);
  return secret;
}

/** Lets the printed registrar serve these namespaces, and give their audiences to the user's application. */
export async function serve({ client }: SidecarNode, printed: PartialConfig, namespaces: readonly string[]) {
  const { name, key } = configMaps.platform;
  const at = { namespace: install.namespace, name };
  const { data } = await client.get(kinds.configMap, at);
  const registrars = [{ ...printed.oauthClients?.registrars?.[0], namespaces, userClients: ['application'] }];
  const config = { ...(parse(data?.[key] ?? '') as PartialConfig), oauthClients: { registrars } };
  await client.mergePatch({ kind: kinds.configMap, ...at }, { data: { [key]: JSON.stringify(config) } });
}
