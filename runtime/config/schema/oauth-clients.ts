/**
 * The schema, defaults and checks of the `oauthClients` section. It says in which realms the operator registers OAuth
 * clients, and which callers may get tokens for them.
 */

import { Type } from 'typebox';
import { Callers, HttpUrl, identityProviders, Realm } from '../../api/agent-runtime.ts';
import { oneOf } from '../../api/schema.ts';
import { member } from '../../encoding/json.ts';
import { defaultProvider, type Provider, providerOf, realmKey } from '../providers.ts';
import type { Violation } from '../violation.ts';

const userScopeKinds = ['default', 'optional'] as const;

/** An account with which the operator registers clients in one realm, or at one issuer. */
export interface RegistrarText {
  /**
   * How clients are registered. `keycloak` (the default) uses Keycloak's admin API, and `oidc` uses dynamic client
   * registration (RFC 7591). The registrar serves only workloads with the same `identity.provider`.
   */
  readonly provider?: Provider;
  /** URL of the identity provider. The registrar serves only workloads whose `identity.url` is the same. */
  readonly url: string;
  /**
   * Keycloak's base URL for the admin API, if `url` does not serve `/admin`. Only the operator uses it. Default: `url`.
   */
  readonly adminUrl?: string;
  /**
   * Name of the realm, required with `keycloak`. The registrar serves only workloads whose `identity.realm` is the
   * same.
   */
  readonly realm?: string;
  /**
   * Name of a Secret in the operator's namespace, with the keys `client-id.txt` and `client-secret.txt`. Without it,
   * the operator logs in with its ServiceAccount token, which needs Keycloak 26.6. With `oidc`, the Secret is required
   * and must have the key `initial-access-token.txt`.
   */
  readonly credentialsSecret?: string;
  /** Globs of the namespaces that the registrar serves. Default: all. */
  readonly namespaces?: readonly string[];
  /** Alias of the realm's identity provider for ServiceAccount tokens. Default `kubernetes`. */
  readonly kubernetesAlias?: string;
  /** Alias of the realm's identity provider for JWT-SVIDs. Default `spire-spiffe`. */
  readonly spiffeAlias?: string;
  /** IDs of the clients through which people log in. Their tokens can have every agent's audience. Default: none. */
  readonly userClients?: readonly string[];
  /**
   * Which agents the tokens of `userClients` are valid for. With `default` (the default), each token has every agent's
   * audience. With `optional`, a token has only the audiences whose scopes the client requests.
   */
  readonly userScopes?: (typeof userScopeKinds)[number];
  /**
   * IDs of the clients through which editors and other MCP clients log in. Their tokens get the audience of an agent,
   * or of a tool with `toolLogin`, only if the client requests that workload's scope. Default: none.
   */
  readonly loginClients?: readonly string[];
  /** IDs of other clients, which are not enrolled workloads, for which every agent may get tokens. Default: none. */
  readonly audiences?: readonly string[];
  /** With `oidc`: origins besides that of `url` to which the operator may send tokens, such as `https://api.example`. Default: none. */
  readonly origins?: readonly string[];
}

const clientIds = (maxItems: number) => Type.Array(Type.String({ minLength: 1, maxLength: 255 }), { maxItems });
const Alias = Type.String({
  maxLength: 255,
  pattern: '^[\\w.-]+$',
  description:
    'Alias of an identity provider, of letters, digits, dots, dashes and underscores, for example kubernetes.',
});

const Registrar = Type.Unsafe<RegistrarText>(
  Type.Object({
    provider: Type.Optional(oneOf(identityProviders)),
    url: HttpUrl,
    adminUrl: Type.Optional(HttpUrl),
    realm: Type.Optional(Realm),
    credentialsSecret: Type.Optional(
      Type.String({
        maxLength: 253,
        pattern: '^([a-z0-9]([-a-z0-9.]*[a-z0-9])?)?$',
        description:
          'Name of a Secret, of lower-case letters, digits, dashes and dots, for example registrar; or empty.',
      }),
    ),
    namespaces: Type.Optional(
      Type.Array(
        Type.String({
          pattern: '^[-a-z0-9*]{1,63}$',
          description: 'Name of a namespace, in which * stands for any characters, for example team-*.',
        }),
        { maxItems: 256 },
      ),
    ),
    kubernetesAlias: Type.Optional(Alias),
    spiffeAlias: Type.Optional(Alias),
    userClients: Type.Optional(clientIds(16)),
    userScopes: Type.Optional(oneOf(userScopeKinds)),
    loginClients: Type.Optional(clientIds(16)),
    audiences: Type.Optional(clientIds(64)),
    origins: Type.Optional(Type.Array(HttpUrl, { maxItems: 8 })),
  }),
);

export const OAuthClientsSection = Type.Object({
  /**
   * The accounts with which the operator registers clients, one for each realm. In any other realm, you create the
   * clients yourself.
   */
  registrars: Type.Array(Registrar, { maxItems: 64 }),
  /**
   * The workloads that may get tokens for a workload, as globs of the form `NAMESPACE/WORKLOAD`. A namespace of `.`
   * means the called workload's own namespace.
   */
  callers: Callers,
  /** Whether people may log in to a tool, through the registrar's `loginClients` and `userClients`. Every user of the realm can then call it, whatever `callers` says. */
  toolLogin: Type.Boolean(),
  /**
   * Whether a running workload keeps its old pods until its OAuth client exists. If false, its new pods respond with
   * 503 until the client exists.
   */
  await: Type.Boolean(),
  /** Whether a client is deleted or retained when its workload is no longer enrolled. */
  deletion: oneOf(['delete', 'retain']),
  /** Age in days at which a client secret is rotated. 0 turns rotation off. */
  secretDays: Type.Integer({ minimum: 0, maximum: 3650 }),
});
export type OAuthClientsSection = Type.Static<typeof OAuthClientsSection>;

export const oauthClientsDefaults: OAuthClientsSection = {
  registrars: [],
  callers: ['./*'],
  toolLogin: false,
  await: true,
  deletion: 'delete',
  secretDays: 90,
};

/**
 * Checks the rules that the schema cannot express. The paths of the violations are relative to the list, such as
 * `[0].url`.
 */
export function registrarViolations(rows: readonly RegistrarText[]): readonly Violation[] {
  const wrong = rows.flatMap((row, i) => rowViolations(row).map((it) => ({ ...it, path: `[${i}].${it.path}` })));
  if (wrong.length > 0) return wrong;
  const keys = rows.map(realmKey);
  return keys.flatMap((key, i) => {
    const first = keys.indexOf(key);
    const message = `has a registrar already, number ${first}; list all its namespaces there`;
    return first === i ? [] : [{ path: `[${i}].${providerOf(rows[i] ?? {}).hasRealms ? 'realm' : 'url'}`, message }];
  });
}

function rowViolations(row: RegistrarText): readonly Violation[] {
  const { provider = defaultProvider, adminUrl = '', origins = [], userClients = [], loginClients = [] } = row;
  const { required, unused } = providerOf(row).registrarFields;
  return [
    ...required.filter((key) => !member(row, key)).map((path) => ({ path, message: 'is missing' })),
    ...unused
      .filter((key) => member(row, key) !== undefined)
      .map((path) => ({ path, message: `has no meaning with provider ${provider}; remove it` })),
    ...loginClients.flatMap((id, i) =>
      userClients.includes(id) ? [{ path: `loginClients[${i}]`, message: 'is also in userClients; list it once' }] : [],
    ),
    ...(/\/(realms\/|admin(\/|$))/.test(URL.parse(adminUrl)?.pathname ?? '')
      ? [{ path: 'adminUrl', message: "must be Keycloak's base URL, without /admin or /realms/…" }]
      : []),
    ...origins.flatMap((origin, i) =>
      URL.parse(origin)?.pathname === '/'
        ? []
        : [{ path: `origins[${i}]`, message: 'must be an origin, without a path' }],
    ),
  ];
}
