/**
 * The steps of `prepare-realm` that check the Keycloak server, the realm, its client authentication flow and its
 * identity providers.
 */

import { member } from '../../encoding/json.ts';
import { ProviderError } from '../../oauth/admin-session.ts';
import { type Keycloak, listOf, textAt } from './keycloak.ts';
import type { RealmOptions } from './options.ts';
import { differs, failed, missing, ok, type Step, type StepResult } from './step.ts';

/**
 * Checks the enabled features instead of the version, because a release may have a feature and still run without it.
 * `server` is the response of `/admin/serverinfo`.
 */
export function serverStep(server: unknown, { secret, spiffe }: Pick<RealmOptions, 'secret' | 'spiffe'>): StepResult {
  const name = `Keycloak ${textAt(server, 'systemInfo', 'version')}`.trim();
  const enabled = listOf(member(server, 'features'))
    .filter((feature) => member(feature, 'enabled') === true)
    .map((feature) => textAt(feature, 'name'));
  const needs = [
    {
      isNeeded: true,
      features: ['TOKEN_EXCHANGE_STANDARD_V2'],
      problem: 'has no standard token exchange: use 26.2 or newer, with the feature token-exchange-standard',
    },
    {
      isNeeded: secret === undefined,
      features: ['CLIENT_AUTH_FEDERATED', 'KUBERNETES_SERVICE_ACCOUNTS'],
      problem:
        'does not accept ServiceAccount tokens: use 26.6 or newer, with the features client-auth-federated and kubernetes-service-accounts, or give --secret-file',
    },
    {
      isNeeded: spiffe !== undefined,
      features: ['CLIENT_AUTH_FEDERATED', 'SPIFFE'],
      problem: 'does not accept JWT-SVIDs: use 26.4 or newer, with --features=spiffe,client-auth-federated',
    },
  ];
  const unmet = needs.find(({ isNeeded, features }) => isNeeded && !features.every((one) => enabled.includes(one)));
  return unmet === undefined ? ok(name) : failed(`${name} ${unmet.problem}`);
}

/** Resolves to undefined if there is no such realm. */
export function findRealm(keycloak: Keycloak): Promise<unknown> {
  return keycloak.realm('GET', '').catch((error: unknown) => {
    if (error instanceof ProviderError && error.status === 404) return undefined;
    throw error;
  });
}

export function realmStep(keycloak: Keycloak, realm: string, found: unknown, fields: object = {}): Step {
  const wanted = { realm, enabled: true, sslRequired: 'external', accessTokenLifespan: 300, ...fields };
  if (found === undefined) return missing(`realm ${realm}`, () => keycloak.server('POST', '/realms', wanted));
  if (member(found, 'enabled') === true) return ok(`realm ${realm}`);
  return differs(`realm ${realm} is disabled; enable it, or name another`);
}

/**
 * A realm that was created before Keycloak had federated client authentication lacks that step in its flow. All clients
 * use the flow, so the command only explains the change and does not make it.
 */
export async function flowStep(keycloak: Keycloak, realm: unknown): Promise<StepResult> {
  const flow = textAt(realm, 'clientAuthenticationFlow');
  const executions = await keycloak.list(`/authentication/flows/${encodeURIComponent(flow)}/executions`);
  const isThere = executions.some(
    (one) => textAt(one, 'providerId') === 'federated-jwt' && textAt(one, 'requirement') !== 'DISABLED',
  );
  if (isThere) return ok(`client authentication flow ${flow}`);
  return {
    ...differs(`client authentication flow ${flow} does not run "Signed JWT - Federated"; in the admin console:`),
    details: [
      `1. Under Authentication, open the flow ${flow}. If it is built in, duplicate it and go on with the copy.`,
      '2. Add the execution "Signed JWT - Federated", and set it to Alternative.',
      '3. Bind the copy as the client authentication flow. This concerns every client of the realm.',
    ],
  };
}

/** An identity provider that verifies client assertions. */
export interface IdentityProvider {
  readonly alias: string;
  readonly providerId: 'kubernetes' | 'spiffe';
  /** The configuration that the provider must have. */
  readonly config: Readonly<Record<string, string>>;
  /** Additional configuration that is set only when the provider is created. */
  readonly defaults?: Readonly<Record<string, string>>;
}

/** The tolerance in seconds. Without it, Keycloak refuses a new token whenever its own clock is a second behind. */
const clockTolerance = { allowedClockSkew: '30' } as const;

/** Keycloak allows only one identity provider for each issuer, so an existing one is used under its own alias. */
export function kubernetesProvider(issuer: string, providers: readonly unknown[]): IdentityProvider {
  const same = providers.find(
    (one) => textAt(one, 'providerId') === 'kubernetes' && textAt(one, 'config', 'issuer') === issuer,
  );
  return {
    alias: textAt(same, 'alias') || 'kubernetes',
    providerId: 'kubernetes',
    config: { issuer },
    defaults: clockTolerance,
  };
}

export function spiffeProvider(
  { trustDomain, bundleUrl }: NonNullable<RealmOptions['spiffe']>,
  server: unknown,
): IdentityProvider {
  const domain = `spiffe://${trustDomain}`;
  // Keycloak 26.4 reads the trust domain from `issuer`.
  const isEarly = textAt(server, 'systemInfo', 'version').startsWith('26.4.');
  return {
    alias: 'spire-spiffe',
    providerId: 'spiffe',
    config: { trustDomain: domain, bundleEndpoint: bundleUrl },
    // By default, Keycloak accepts a JWT-SVID for only 300 seconds.
    defaults: { ...clockTolerance, fedClientAssertionMaxExp: '3600', ...(isEarly && { issuer: domain }) },
  };
}

export function providerStep(keycloak: Keycloak, wanted: IdentityProvider, providers: readonly unknown[]): Step {
  const { alias, providerId, config, defaults } = wanted;
  const name = `identity provider ${alias}`;
  const described = `${name} for ${Object.values(config).join(' at ')}`;
  const found = providers.find((one) => textAt(one, 'alias') === alias);
  if (found === undefined) {
    const body = { alias, providerId, enabled: true, config: { ...config, ...defaults } };
    return missing(described, () => keycloak.realm('POST', '/identity-provider/instances', body));
  }
  const wrong = [...differences(found, { providerId, enabled: true }), ...differences(member(found, 'config'), config)];
  const isStrict = !(Number(textAt(found, 'config', 'allowedClockSkew')) > 0);
  const advice =
    "It refuses new tokens if Keycloak's clock is behind. To tolerate that, set its allowedClockSkew to 30.";
  if (wrong.length === 0) return { ...ok(described), details: isStrict ? [advice] : [] };
  return differs(`${name}: ${wrong.join('; ')}. Correct it if nothing else relies on it, or name another realm`);
}

/** Returns a phrase for each wanted field that has a different value. */
export function differences(found: unknown, wanted: Readonly<Record<string, unknown>>): readonly string[] {
  return Object.entries(wanted)
    .filter(([key, value]) => member(found, key) !== value)
    .map(
      ([key, value]) => `${key} is ${JSON.stringify(member(found, key)) ?? 'not set'}, not ${JSON.stringify(value)}`,
    );
}
