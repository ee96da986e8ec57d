/** The flags and help text of `rossoctl prepare-realm`. */

import { install } from '../../api/names.ts';
import { clusterFlags } from '../cluster/flags.ts';
import type { Command } from '../command.ts';

export const prepareRealm: Command = {
  name: 'prepare-realm',
  summary: 'set up a Keycloak realm in which the operator registers OAuth clients',
  usage: 'rossoctl prepare-realm --url URL --realm NAME --admin-password-file FILE|- [--apply] [flags]',
  help: `Prepares your own Keycloak for the operator. Without --apply, the command only lists what is missing. With --apply, it
creates the realm, an identity provider for the cluster's ServiceAccount tokens, and the registrar. The registrar is the
operator's own client, and has the role manage-clients. If something exists with different settings, the command reports
it and changes nothing.

The command needs Keycloak 26.6. With --secret-file, Keycloak 26.2 is enough and no cluster is needed.

Example:
  kubectl -n identity port-forward service/keycloak 8443 &
  rossoctl prepare-realm --url https://keycloak.identity.svc:8443 --admin-url https://localhost:8443 --ca ca.crt \\
    --realm agents --admin-password-file password.txt --apply

As a final check, the command logs in as the registrar. If the operator's ServiceAccount does not exist yet, --apply
instead checks that Keycloak trusts the cluster. For that it uses a token of the ServiceAccount kube-public/default and
a temporary client without roles. It creates nothing in the cluster.

If --url does not serve /admin, give Keycloak's admin address with --admin-url. The printed settings include that
address as the registrar's adminUrl, unless it is a port-forward or --url is a Service in the cluster.

Keycloak fetches --bundle over ordinary HTTPS. Use the keys of SPIRE's OIDC discovery provider (https://HOST/keys), or a
bundle endpoint with the profile https_web. SPIRE's bundle endpoint is off by default, and Keycloak cannot read its
default profile, https_spiffe.

With --mcp-client, the command also creates the public client rossoctl-mcp, which requires PKCE, and prints the settings
to paste into an editor. To add this client to a realm that is already prepared, repeat the original command with that
flag.

Once nothing is missing and nothing has failed, standard output has the settings for a stack's config. Standard error
has one line for each step, beginning with ok, missing, created, differs, failed, unknown or warning.

Exit codes:
  0  The realm is prepared, or --apply would prepare it.
  1  Something differs or has failed.
  2  The usage is wrong, or Keycloak or the cluster cannot be used.`,
  flags: [
    { name: 'url', value: 'URL', help: 'URL at which pods reach Keycloak' },
    { name: 'realm', value: 'NAME', help: 'the realm of the agents' },
    { name: 'apply', help: 'create what is missing, instead of listing it' },
    { name: 'admin-url', value: 'URL', help: 'URL of the admin API, such as a port-forward (default: --url)' },
    { name: 'ca', value: 'FILE', help: "PEM of the private CA that signed Keycloak's certificate" },
    { name: 'admin-user', value: 'NAME', help: 'administrator in the master realm (default: admin)' },
    { name: 'admin-client', value: 'ID', help: 'log in as this client of the master realm instead of as a user' },
    {
      name: 'admin-password-file',
      value: 'FILE',
      help: "file that contains only the user's password or the client's secret; - for standard input",
    },
    { name: 'operator-namespace', value: 'NAME', help: `namespace of the operator (default: ${install.namespace})` },
    { name: 'instance', value: 'NAME', help: 'instance name of the install, if it has one' },
    {
      name: 'service-account',
      value: 'NAME',
      help: `ServiceAccount of the operator (default: ${install.serviceAccount}, plus -INSTANCE if there is one)`,
    },
    {
      name: 'secret-file',
      value: 'FILE',
      help: "use client secrets, and write the registrar's Secret to this file for kubectl apply",
    },
    { name: 'spiffe', value: 'DOMAIN', help: 'agents log in with JWT-SVIDs of this trust domain; needs --bundle' },
    { name: 'bundle', value: 'URL', help: "URL from which Keycloak fetches that trust domain's keys; see above" },
    {
      name: 'caller-file',
      value: 'FILE',
      help: 'also create a client that may call every agent, and write its login to this file for curl -d @FILE',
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
