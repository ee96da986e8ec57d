/** The section `oauthClients`: in which realms the operator registers clients, and who may get tokens for them. */

import { Type } from 'typebox';
import { Callers, HttpUrl, Realm } from '../../api/agent-runtime.ts';
import { oneOf } from '../../api/schema.ts';
import type { Violation } from '../violation.ts';

const userScopeKinds = ['default', 'optional'] as const;

/** An account with which the operator registers clients in one realm. */
export interface RegistrarText {
  /** It serves the workloads whose `identity.url` is exactly this. */
  readonly url: string;
  /** It serves the workloads whose `identity.realm` is exactly this. */
  readonly realm: string;
  /**
   * Secret in the operator's namespace with `client-id.txt` and `client-secret.txt`. Default: none; the operator logs in with its
   * ServiceAccount token, which needs Keycloak 26.6.
   */
  readonly credentialsSecret?: string;
  /** Globs of the namespaces that it serves. Default: all. */
  readonly namespaces?: readonly string[];
  /** Alias of the realm's identity provider for ServiceAccount tokens. Default `kubernetes`. */
  readonly kubernetesAlias?: string;
  /** Alias of the realm's identity provider for JWT-SVIDs. Default `spire-spiffe`. */
  readonly spiffeAlias?: string;
  /** IDs of the clients through which people log in. Their tokens can have every agent's audience. Default: none. */
  readonly userClients?: readonly string[];
  /** `default` (the default): each token of a user client has all these audiences. `optional`: only those whose scope it asks for. */
  readonly userScopes?: (typeof userScopeKinds)[number];
  /** IDs of clients that are no enrolled workloads, and for which every agent may get tokens. Default: none. */
  readonly audiences?: readonly string[];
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
    url: HttpUrl,
    realm: Realm,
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
    audiences: Type.Optional(clientIds(64)),
  }),
);

export const OAuthClientsSection = Type.Object({
  /** The realms in which the operator registers clients. In any other realm, you create them. */
  registrars: Type.Array(Registrar, { maxItems: 64 }),
  /** Workloads that may get tokens for this one: globs `NAMESPACE/WORKLOAD`, where `.` is its own namespace. */
  callers: Callers,
  /** Whether a running workload keeps its old pods until its client exists. Otherwise new pods answer 503 until then. */
  await: Type.Boolean(),
  /** What becomes of a client whose workload is no longer enrolled. */
  deletion: oneOf(['delete', 'retain']),
  /** Age in days at which a client secret is rotated; 0: never. */
  secretDays: Type.Integer({ minimum: 0, maximum: 3650 }),
});
export type OAuthClientsSection = Type.Static<typeof OAuthClientsSection>;

export const oauthClientsDefaults: OAuthClientsSection = {
  registrars: [],
  callers: ['./*'],
  await: true,
  deletion: 'delete',
  secretDays: 90,
};

/** The same for every spelling of a realm's address. */
export function realmUrl({ url, realm }: Pick<RegistrarText, 'url' | 'realm'>): string {
  return `${url.replace(/\/+$/, '')}/realms/${realm}`;
}

/** Checks beyond the schema. Paths are relative to the list: `[0].url`. */
export function registrarViolations(rows: readonly RegistrarText[]): readonly Violation[] {
  const missing = rows.flatMap((row, i) =>
    (['url', 'realm'] as const)
      .filter((key) => row[key] === undefined)
      .map((key) => ({ path: `[${i}].${key}`, message: 'is missing' })),
  );
  if (missing.length > 0) return missing;
  const realms = rows.map(realmUrl);
  return realms.flatMap((realm, i) => {
    const first = realms.indexOf(realm);
    const message = `has a registrar already, number ${first}; list all its namespaces there`;
    return first === i ? [] : [{ path: `[${i}].realm`, message }];
  });
}
