/**
 * Lists the platform's registrars. A registrar is an account with which the operator registers OAuth clients at an
 * identity provider. Only the platform's layers can define one, so a namespace cannot choose where the operator logs
 * in.
 */

import { isPartLike } from '../encoding/wildcard.ts';
import type { Layers } from './layers.ts';
import { mergeLayers } from './merge.ts';
import { perLayers } from './merge-cache.ts';
import { defaultProvider, providerOf, realmKey } from './providers.ts';
import type { RegistrarText } from './schema/oauth-clients.ts';
import type { PlatformConfig } from './schema/platform.ts';

export interface Registrar extends Required<RegistrarText> {
  /**
   * Additional CA certificates (PEM) for the operator's connection to the provider, from the platform's `identity.ca`.
   */
  readonly ca: string;
  /** The platform's trust domain. Only SPIFFE IDs in this domain are registered. */
  readonly trustDomain: string;
  /**
   * True if the registrar is not listed but derived from `identity.adminCredentialsSecret`. Such a registrar is used
   * only if that Secret exists in the operator's namespace.
   */
  readonly isImplied: boolean;
}

const defaults = {
  provider: defaultProvider,
  adminUrl: '',
  realm: '',
  origins: [],
  credentialsSecret: '',
  namespaces: ['*'],
  kubernetesAlias: 'kubernetes',
  spiffeAlias: 'spire-spiffe',
  userClients: [],
  userScopes: 'default',
  loginClients: [],
  audiences: [],
} as const;

/**
 * Returns the listed registrars and the implied one, if any. `platform` must not contain values from a namespace or an
 * AgentRuntime.
 */
export function registrarsIn(platform: PlatformConfig): readonly Registrar[] {
  const { identity, clientRegistration, oauthClients, spiffe } = platform;
  const common = { ...defaults, ca: identity.ca.trim(), trustDomain: spiffe.trustDomain };
  const listed = oauthClients.registrars.map((text) => ({ ...common, ...text, isImplied: false }));
  const { url, realm, adminCredentialsSecret: credentialsSecret } = identity;
  const isImplied =
    providerOf(identity).impliesRegistrar &&
    clientRegistration.mode === 'operator' &&
    credentialsSecret !== '' &&
    !listed.some((each) => realmKey(each) === realmKey(identity));
  return isImplied ? [...listed, { ...common, url, realm, credentialsSecret, isImplied }] : listed;
}

export const registrarsOf: (layers: Layers) => readonly Registrar[] = perLayers((layers) => {
  const config = layers.config.filter(({ source }) => source.layer !== 'namespace');
  return registrarsIn(mergeLayers({ ...layers, config }).config);
});

/** Returns the registrar that is responsible for workloads in `namespace` with these identity settings. */
export function registrarFor(
  registrars: readonly Registrar[],
  { identity }: { readonly identity: Pick<Registrar, 'provider' | 'url' | 'realm'> },
  namespace: string,
): Registrar | undefined {
  return registrars.find(
    (each) => realmKey(each) === realmKey(identity) && each.namespaces.some((glob) => isPartLike(glob, namespace)),
  );
}

/**
 * Whether any registrar serves the URL and realm recorded on a pod. Pods do not record the provider, so any provider
 * matches.
 */
export function isServed(
  registrars: readonly Registrar[],
  place: Pick<Registrar, 'url' | 'realm'>,
  namespace: string,
): boolean {
  return registrars.some(
    (each) => registrarFor([each], { identity: { ...place, provider: each.provider } }, namespace) !== undefined,
  );
}
