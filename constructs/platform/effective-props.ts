/**
 * Expands the shorthand props `images` and `keycloak` of `AgentPlatform` into `image` and `config`, and derives the
 * identity provider's URLs from the result.
 */

import { defaultIssuer, providerOf, realmUrl } from '../../runtime/config/providers.ts';
import { compiledDefaults, type PartialConfig, type PlatformConfig } from '../../runtime/config/schema/platform.ts';
import { configWithKeycloak, configWithKeycloakPeers, type KeycloakOwner, keycloakOf } from '../keycloak/settings.ts';
import { configWithSidecar, imagesOf, type PlatformImages } from './images.ts';

/** The shorthand props, and the props that they read or fill in. */
export interface ShorthandProps extends KeycloakOwner {
  readonly image?: string | undefined;
  readonly images?: PlatformImages | undefined;
  readonly networkPolicies?: { readonly enforce?: boolean | undefined } | undefined;
}

/**
 * Fills in `image` and `config` from `images` and `keycloak`. Feature gates are never changed. Calling it again on its
 * result changes nothing. The props must already match the schema.
 */
export function effectiveProps<Props extends ShorthandProps>(
  props: Props,
): Props & { readonly image?: string; readonly config?: PartialConfig } {
  const { operator, sidecar } = imagesOf(props.images);
  const image = props.image ?? operator;
  const withSidecar = sidecar === undefined ? props.config : configWithSidecar(props.config ?? {}, sidecar);
  const config = withKeycloak(withSidecar, props);
  return { ...props, ...(image !== undefined && { image }), ...(config !== undefined && { config }) };
}

function withKeycloak(config: PartialConfig | undefined, props: ShorthandProps): PartialConfig | undefined {
  const keycloak = keycloakOf(props);
  if (keycloak === undefined) return config;
  const connected = configWithKeycloak(config ?? {}, keycloak);
  return props.networkPolicies?.enforce === true ? configWithKeycloakPeers(connected, keycloak) : connected;
}

/** How callers and agents use the platform's identity provider. A namespace's defaults may name another. */
export interface PlatformIdentity {
  /** The `iss` claim of the tokens that agents accept. */
  readonly issuer: string;
  /** The token endpoint, as pods reach it. Empty for a provider `oidc` without `tokenExchange.tokenUrl`. */
  readonly tokenUrl: string;
  /** How agents log in, which decides the form of their client IDs. */
  readonly clientAuth: PlatformConfig['identity']['clientAuth'];
}

/** Accepts either the user's props or the result of `effectiveProps`. */
export function identityOf(props: ShorthandProps): PlatformIdentity {
  const { identity = {}, tokenExchange = {} } = effectiveProps(props).config ?? {};
  const defaults = compiledDefaults.identity;
  const { provider = defaults.provider, url = defaults.url, realm = defaults.realm } = identity;
  const derivedTokenUrl = providerOf({ provider }).hasRealms
    ? `${realmUrl({ url, realm })}/protocol/openid-connect/token`
    : '';
  return {
    issuer: identity.issuer || defaultIssuer({ provider, url, realm }),
    tokenUrl: tokenExchange.tokenUrl || derivedTokenUrl,
    clientAuth: identity.clientAuth ?? defaults.clientAuth,
  };
}
