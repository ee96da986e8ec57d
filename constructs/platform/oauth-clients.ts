/**
 * Defines the prop `oauthClients` of `AgentPlatform`. It also derives the operator's flags for client registration, and
 * the facts that determine which permissions registration needs.
 */

import { Type } from 'typebox';
import { install, nameOfInstance } from '../../runtime/api/names.ts';
import { mergeLayers } from '../../runtime/config/merge.ts';
import { type Registrar, registrarsIn } from '../../runtime/config/registrars.ts';
import type { PartialConfig, PlatformConfig } from '../../runtime/config/schema/platform.ts';
import type { RegistrationUse } from '../../runtime/features/client-registration/permissions.ts';
import { type KeycloakOwner, keycloakOf } from '../keycloak/settings.ts';

/** How the operator registers OAuth clients. The realms are in `config.oauthClients.registrars`. */
export interface OAuthClientProps {
  /**
   * Concurrent requests to the identity provider, for each realm.
   * @default 8
   */
  readonly requestsAtOnce?: number;
  /**
   * How often all clients and their Secrets are checked.
   * @default 10
   */
  readonly resyncMinutes?: number;
  /**
   * The minimum time for which a client is kept after its AgentRuntime is deleted.
   * @default 10
   */
  readonly removalMinutes?: number;
  /**
   * Whether the operator may write the Secrets of clients. Set it if only some namespaces use `identity.clientAuth: client-secret`.
   * @default whether the platform's own `identity.clientAuth` is `client-secret`
   */
  readonly writeSecrets?: boolean;
  /**
   * The name with which this install marks the clients that it owns. When you replace a cluster, set it to the
   * attribute `rossoctl.owner` of the existing clients.
   * @default the uid of namespace kube-system, a slash, and `instance`
   */
  readonly owner?: string;
}

const minutes = Type.Optional(Type.Integer({ minimum: 1, maximum: 10_080 }));

export const OAuthClients = Type.Object({
  requestsAtOnce: Type.Optional(Type.Integer({ minimum: 1, maximum: 999 })),
  resyncMinutes: minutes,
  removalMinutes: minutes,
  writeSecrets: Type.Optional(Type.Boolean()),
  owner: Type.Optional(
    Type.String({
      pattern: '^\\w[\\w./-]{0,254}$',
      description: 'Letters, digits, dots, dashes, underscores and slashes, for example production.',
    }),
  ),
});

interface Props extends Pick<KeycloakOwner, 'keycloak'> {
  readonly oauthClients?: OAuthClientProps | undefined;
  readonly config?: PartialConfig | undefined;
  readonly instance?: string | undefined;
  readonly serviceAccountName?: string | undefined;
}

function effective({ config = {} }: Props): PlatformConfig {
  const layer = { source: { layer: 'platform', where: 'config' }, values: structuredClone(config) } as const;
  return mergeLayers({ config: [layer], gates: [], problems: [], warnings: [] }).config;
}

export function serviceAccountOf({ serviceAccountName, instance }: Props): string {
  return serviceAccountName ?? nameOfInstance(install.serviceAccount, instance);
}

const usesToken = ({ credentialsSecret }: Registrar) => credentialsSecret === '';

export function oauthClientFlags(props: Props) {
  const { requestsAtOnce, resyncMinutes, removalMinutes, owner } = props.oauthClients ?? {};
  const account = serviceAccountOf(props);
  const isNamed = account !== install.serviceAccount && registrarsIn(effective(props)).some(usesToken);
  return {
    'service-account': isNamed ? account : undefined,
    'idp-requests-at-once': requestsAtOnce,
    'idp-resync-minutes': resyncMinutes,
    'client-removal-minutes': removalMinutes,
    'client-owner': owner,
    'bundled-keycloak': keycloakOf(props) === undefined ? undefined : 'true',
  };
}

export function registrationUse(props: Props): RegistrationUse {
  const config = effective(props);
  return {
    registrars: registrarsIn(config),
    serviceAccountName: serviceAccountOf(props),
    writesSecrets: props.oauthClients?.writeSecrets ?? config.identity.clientAuth === 'client-secret',
    hasBundledKeycloak: keycloakOf(props) !== undefined,
  };
}
