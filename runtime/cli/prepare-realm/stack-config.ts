/** Builds the settings that `prepare-realm` prints for the user to put into a stack file. */

import { realmUrl } from '../../config/providers.ts';
import { yamlText } from '../../encoding/yaml-text.ts';
import { isLoopback, type Keycloak, textAt } from './keycloak.ts';
import type { Prepared } from './login.ts';
import { mcpClient } from './mcp-client.ts';
import { type StepResult, unknown } from './step.ts';
import { callerClient } from './survey.ts';

type Seen = Omit<Prepared, 'keycloak'> & { readonly keycloak: Pick<Keycloak, 'isAskedAsByPods'> };

/**
 * The YAML contains only what the command could verify. `doubts` describe further settings that may be needed. `realm`
 * is the realm as Keycloak's admin API returned it.
 */
export function stackConfig(prepared: Seen, realm: unknown): { yaml: string; doubts: readonly StepResult[] } {
  const { keycloak, options, issuer } = prepared;
  const { url, ca, spiffe } = options;
  const isRenamed = issuer !== realmUrl({ url, realm: encodeURIComponent(options.realm) });
  // Without a fixed host name, Keycloak derives its issuer from the address of each request.
  const isIssuerKnown = keycloak.isAskedAsByPods || textAt(realm, 'attributes', 'frontendUrl') !== '';
  const mayNeedCa = ca !== '' && url.startsWith('https:');
  const identity = {
    url,
    realm: options.realm,
    ...(isRenamed && isIssuerKnown && { issuer }),
    clientAuth: clientAuthOf(options),
    ...(mayNeedCa && keycloak.isAskedAsByPods && { ca }),
  };
  const yaml = yamlText({
    identity,
    ...(spiffe && { spiffe: { trustDomain: spiffe.trustDomain } }),
    oauthClients: { registrars: [registrarOf(prepared)] },
  });
  const doubts = [
    isRenamed &&
      !isIssuerKnown &&
      `the issuer that pods see: at ${options.adminUrl} it is ${issuer}. If Keycloak's --hostname fixes that, set identity.issuer to it; through a port-forward this command can tell`,
    mayNeedCa && !keycloak.isAskedAsByPods && `the certificate at ${url}: if a private CA signed it, set identity.ca`,
    adminDoubt(options),
    spiffe !== undefined && `whether Keycloak can read ${spiffe.bundleUrl}: an agent's first login shows it`,
  ];
  return { yaml, doubts: doubts.filter((doubt) => doubt !== false).map(unknown) };
}

/**
 * A Service in the cluster leads straight to Keycloak. Any other address may belong to a proxy, which may block /admin.
 */
function mayRefuseAdmin({ url, adminUrl }: Prepared['options']): boolean {
  return adminUrl !== url && !/\.svc(\.|$)/.test(new URL(url).hostname);
}

/**
 * The operator cannot use a port-forward, so a loopback `adminUrl` is not put into the settings unless `url` is
 * loopback too.
 */
function needsAdminUrl(options: Prepared['options']): boolean {
  return mayRefuseAdmin(options) && (!isLoopback(options.adminUrl) || isLoopback(options.url));
}

function adminDoubt(options: Prepared['options']): string | false {
  const { url, adminUrl } = options;
  if (needsAdminUrl(options))
    return `whether the operator's pod reaches ${adminUrl}. If ${url} serves /admin too, adminUrl can be left out`;
  return (
    mayRefuseAdmin(options) &&
    `whether ${url} serves /admin to the operator. If not, set adminUrl of the registrar to an address that does`
  );
}

/**
 * Warns if the realm will refuse plain HTTP from pods. The command's own login would not show that, because Keycloak
 * treats a port-forward as local. `realm` is undefined if the realm is new.
 */
export function plainHttpWarning({ url }: Pick<Prepared['options'], 'url'>, realm: unknown): string | undefined {
  const required = textAt(realm, 'sslRequired') || 'external';
  if (!url.startsWith('http:') || required === 'none') return undefined;
  const whom =
    required === 'all'
      ? 'all pods'
      : 'pods without a private address, such as those in 100.64.0.0/10 or with global IPv6';
  return `${url} is plain HTTP, and the realm's "Require SSL" is ${required}, so Keycloak answers 403 to ${whom}. Use https, or for development set "Require SSL" to None`;
}

function clientAuthOf({ spiffe, secret }: Prepared['options']): string {
  if (spiffe !== undefined) return 'spiffe';
  return secret === undefined ? 'service-account' : 'client-secret';
}

function registrarOf({ options, registrar: { federated } }: Seen): object {
  const { url, realm, secret, callerFile } = options;
  return {
    url,
    ...(needsAdminUrl(options) && { adminUrl: options.adminUrl }),
    realm,
    ...(secret && { credentialsSecret: secret.name }),
    ...(federated && federated.alias !== 'kubernetes' && { kubernetesAlias: federated.alias }),
    ...(callerFile !== undefined && { userClients: [callerClient] }),
    ...(options.mcpClient && { loginClients: [mcpClient] }),
  };
}
