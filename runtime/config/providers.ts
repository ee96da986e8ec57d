/**
 * Everything that differs between the kinds of identity provider, in one table. To add a kind, name it in `identityProviders`
 * (`api/agent-runtime.ts`). The compiler then asks for a row here, and for a `ClientProvider` in the client registration controller.
 */

import type { identityProviders } from '../api/agent-runtime.ts';

export type Provider = (typeof identityProviders)[number];

export const defaultProvider: Provider = 'keycloak';

/** Where clients are registered. Both the `identity` settings and a registrar have these fields. */
export interface ProviderAddress {
  readonly provider?: Provider;
  readonly url: string;
  readonly realm?: string;
}

export interface ProviderRow {
  /**
   * Whether `url` is a server with realms in Keycloak's URL layout, from which the token and key endpoints can be derived. Otherwise
   * `url` is the issuer itself, and `realm` is not used.
   */
  readonly hasRealms: boolean;
  readonly realmKey: (address: ProviderAddress) => string;
  readonly defaultIssuer: (address: ProviderAddress) => string;
  /** The fields that a registrar of this kind must have, and those that it must not have. */
  readonly registrarFields: { readonly required: readonly string[]; readonly unused: readonly string[] };
  /** The settings that a workload must have. Each either `equals` a value, or must not be empty and `holds` what the text says. */
  readonly requiredSettings: readonly { readonly path: string; readonly equals?: string; readonly holds?: string }[];
  /** Whether `identity.adminCredentialsSecret` implies a registrar when none is listed. */
  readonly impliesRegistrar: boolean;
  /** Whether the operator records each client in a Secret of its own namespace, and so needs permissions for those Secrets. */
  readonly keepsRecords: boolean;
  /** Parts of messages. */
  readonly wording: {
    /** Completes "Client X is registered …". */
    readonly where: (address: ProviderAddress) => string;
    /** Completes "No registrar serves …". */
    readonly what: (address: ProviderAddress) => string;
    /** Completes "Tokens for this workload … that audience". It is `need` if the operator cannot put the audience into them. */
    readonly audienceVerb: 'have' | 'need';
    /** What to do if the provider states another issuer than the pods expect. */
    readonly issuerRemedy: string;
    /** What to do if `identity.url` does not lead to a discovery document. */
    readonly urlRemedy: string;
  };
}

export const providers: Readonly<Record<Provider, ProviderRow>> = {
  keycloak: {
    hasRealms: true,
    realmKey: realmUrl,
    defaultIssuer: realmUrl,
    registrarFields: { required: ['url', 'realm'], unused: ['origins'] },
    requiredSettings: [],
    impliesRegistrar: true,
    keepsRecords: false,
    wording: {
      where: ({ realm }) => `in realm ${realm}`,
      what: ({ realm }) => `realm ${realm}`,
      audienceVerb: 'have',
      issuerRemedy:
        'Correct identity.issuer, or start Keycloak with --hostname and --hostname-backchannel-dynamic=true.',
      urlRemedy: "Set identity.url to Keycloak's base URL, without /realms.",
    },
  },
  oidc: {
    hasRealms: false,
    realmKey: ({ url }) => `oidc ${url.replace(/\/+$/, '')}`,
    // A trailing slash is part of some issuers' names, so it is kept.
    defaultIssuer: ({ url }) => url,
    registrarFields: {
      required: ['url', 'credentialsSecret'],
      unused: [
        'adminUrl',
        'realm',
        'kubernetesAlias',
        'spiffeAlias',
        'userClients',
        'userScopes',
        'loginClients',
        'audiences',
      ],
    },
    // The other values of these settings depend on Keycloak's URL layout and client authenticators.
    requiredSettings: [
      { path: 'identity.jwksUrl', holds: 'the jwks_uri of the issuer' },
      { path: 'tokenExchange.tokenUrl', holds: 'the token_endpoint of the issuer' },
      { path: 'identity.clientAuth', equals: 'client-secret' },
      { path: 'clientRegistration.mode', equals: 'operator' },
    ],
    impliesRegistrar: false,
    keepsRecords: true,
    wording: {
      where: ({ url }) => `at ${url}`,
      what: () => 'provider oidc',
      audienceVerb: 'need',
      issuerRemedy: 'Correct identity.issuer.',
      urlRemedy: "Check that identity.url is the provider's issuer.",
    },
  },
};

/** A name that is missing or unknown gives the default provider, so this may be called before the settings are validated. */
export function providerOf({ provider = defaultProvider }: { readonly provider?: string | undefined }): ProviderRow {
  return providers[Object.hasOwn(providers, provider) ? (provider as Provider) : defaultProvider];
}

/** Returns the URL of a Keycloak realm, whether or not `url` ends in a slash. */
export function realmUrl({ url, realm = '' }: ProviderAddress): string {
  return `${url.replace(/\/+$/, '')}/realms/${realm}`;
}

/** Identifies a set of clients. A Keycloak realm that is used with the provider `oidc` has another key, and other clients. */
export function realmKey(address: ProviderAddress): string {
  return providerOf(address).realmKey(address);
}

/** Returns the default of `identity.issuer`. */
export function defaultIssuer(address: ProviderAddress): string {
  return providerOf(address).defaultIssuer(address);
}

/** Returns a phrase for messages, such as `in realm agents` or `at https://login.example`. */
export function whereOf(address: ProviderAddress): string {
  return providerOf(address).wording.where(address);
}
