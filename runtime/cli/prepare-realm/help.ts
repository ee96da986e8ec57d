/** The flags and help text of `rossoctl prepare-realm`. */

import { install } from '../../api/names.ts';
import { clusterFlags } from '../cluster/flags.ts';
import type { Command } from '../command.ts';

export const prepareRealm: Command = {
  name: 'prepare-realm',
  summary: 'set up a Keycloak realm in which the operator registers OAuth clients',
  usage: 'rossoctl prepare-realm --url URL --realm NAME --admin-password-file FILE|- [--apply] [flags]',
  help: `Without --apply it only lists what is missing. With --apply it creates the realm, an identity provider for the cluster's
ServiceAccount tokens, and the registrar: the operator's own client, with the role manage-clients. If something exists but differs,
it says so and changes nothing. It needs Keycloak 26.6; with --secret-file, 26.2 and no cluster.

  kubectl -n identity port-forward service/keycloak 8443 &
  rossoctl prepare-realm --url https://keycloak.identity.svc:8443 --admin-url https://localhost:8443 --ca ca.crt \\
    --realm agents --admin-password-file password.txt --apply

Then it logs in as the registrar. If the operator's ServiceAccount does not exist yet, --apply proves that Keycloak trusts the
cluster with a token of kube-public/default and a client without roles, which it deletes again. It creates nothing in the cluster.

If --url does not serve /admin, name Keycloak's admin address with --admin-url. It is printed as adminUrl of the registrar, unless
it is a port-forward or --url is a Service of the cluster.

Keycloak reads --bundle by ordinary HTTPS. Name the keys of SPIRE's OIDC discovery provider, https://HOST/keys, or a bundle endpoint
with the profile https_web. SPIRE's bundle endpoint is off by default, and Keycloak cannot read its default profile, https_spiffe.

With --mcp-client it also creates the public client rossoctl-mcp, which requires PKCE, and says what to paste into an editor. To add it
to a realm that is prepared already, repeat the first command line with that flag.

Standard output: the settings for the config of a stack, once nothing is missing and nothing has failed.
Standard error: one line for each step, which begins with ok, missing, created, differs, failed, unknown or warning.
Exit code: 0 prepared, or --apply would do it, 1 something differs or failed, 2 wrong usage, or Keycloak or the cluster cannot be used.`,
  flags: [
    { name: 'url', value: 'URL', help: 'where pods reach Keycloak' },
    { name: 'realm', value: 'NAME', help: 'the realm of the agents' },
    { name: 'apply', help: 'create what is missing, instead of listing it' },
    { name: 'admin-url', value: 'URL', help: 'where its admin API is, such as a port-forward (default: --url)' },
    { name: 'ca', value: 'FILE', help: "PEM of the private CA that signed Keycloak's certificate" },
    { name: 'admin-user', value: 'NAME', help: 'administrator in the realm master (default: admin)' },
    { name: 'admin-client', value: 'ID', help: 'log in as this client of the realm master, instead of a user' },
    {
      name: 'admin-password-file',
      value: 'FILE',
      help: "holds only the user's password or the client's secret; - for standard input",
    },
    { name: 'operator-namespace', value: 'NAME', help: `namespace of the operator (default: ${install.namespace})` },
    { name: 'instance', value: 'NAME', help: 'instance of the install, if it has one' },
    {
      name: 'service-account',
      value: 'NAME',
      help: `ServiceAccount of the operator (default: ${install.serviceAccount}, and -INSTANCE)`,
    },
    {
      name: 'secret-file',
      value: 'FILE',
      help: "use client secrets; writes the registrar's Secret there, for kubectl apply",
    },
    { name: 'spiffe', value: 'DOMAIN', help: 'agents log in with JWT-SVIDs of this trust domain; needs --bundle' },
    { name: 'bundle', value: 'URL', help: "where Keycloak gets that trust domain's keys; see above" },
    {
      name: 'caller-file',
      value: 'FILE',
      help: 'also create a client that may call every agent; writes its login there, for curl -d @FILE',
    },
    { name: 'mcp-client', help: 'also create the public client with which editors and desktop apps log in' },
    {
      name: 'redirect-uri',
      value: 'URI',
      multiple: true,
      help: 'a redirect URI of that client besides the loopback addresses; repeatable',
    },
    ...clusterFlags,
  ],
  load: () => import('./run.ts'),
};
