/** The registrars of a platform. Only its own layers name them, so no namespace decides where the operator logs in. */

import { isPartLike } from '../encoding/wildcard.ts';
import type { Layers } from './layers.ts';
import { mergeLayers } from './merge.ts';
import { perLayers } from './merge-cache.ts';
import { defaultProvider, providerOf, realmKey } from './providers.ts';
import type { RegistrarText } from './schema/oauth-clients.ts';
import type { PlatformConfig } from './schema/platform.ts';

export interface Registrar extends Required<RegistrarText> {
  /** PEM of further authorities for the operator's connection: the platform's `identity.ca`. */
  readonly ca: string;
  /** The platform's trust domain, the only one whose SPIFFE IDs are registered. */
  readonly trustDomain: string;
  /** It follows from `identity.adminCredentialsSecret`, and counts only if the operator's namespace has that Secret. */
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

/** `platform` must have no values of a namespace or an AgentRuntime. */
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

/** The one that registers workloads of `namespace` with this effective configuration. */
export function registrarFor(
  registrars: readonly Registrar[],
  { identity }: { readonly identity: Pick<Registrar, 'provider' | 'url' | 'realm'> },
  namespace: string,
): Registrar | undefined {
  return registrars.find(
    (each) => realmKey(each) === realmKey(identity) && each.namespaces.some((glob) => isPartLike(glob, namespace)),
  );
}

/** Whether one of them serves the place that a pod has recorded, which does not name the provider. */
export function isServed(
  registrars: readonly Registrar[],
  place: Pick<Registrar, 'url' | 'realm'>,
  namespace: string,
): boolean {
  return registrars.some(
    (each) => registrarFor([each], { identity: { ...place, provider: each.provider } }, namespace) !== undefined,
  );
}
