/** Compares the server, the realm, its client flow and its identity providers with what the operator needs. */

import { member } from '../../encoding/json.ts';
import { ProviderError } from '../../oauth/admin-session.ts';
import { type Keycloak, listOf, textAt } from './keycloak.ts';
import type { RealmOptions } from './options.ts';
import { differs, failed, missing, ok, type Step, type StepResult } from './step.ts';

/** Judges by features, which a release may have and yet be started without. `server` is the answer of `/admin/serverinfo`. */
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

/** Undefined if there is no such realm. */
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

/** A realm from before federated client authentication lacks its execution. The flow is that of every client, so it is left alone. */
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
  /** What one that exists must have. */
  readonly config: Readonly<Record<string, string>>;
  /** What only a new one gets. */
  readonly defaults?: Readonly<Record<string, string>>;
}

/** In seconds. Without it Keycloak refuses a new token whenever its own clock is a second behind. */
const clockTolerance = { allowedClockSkew: '30' } as const;

/** Keycloak allows one provider for an issuer, so one that exists keeps its alias. */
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
  // The provider's first releases read the trust domain from `issuer`.
  const isEarly = textAt(server, 'systemInfo', 'version').startsWith('26.4.');
  return {
    alias: 'spire-spiffe',
    providerId: 'spiffe',
    config: { trustDomain: domain, bundleEndpoint: bundleUrl },
    // Otherwise Keycloak takes a JWT-SVID for 300 seconds only.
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

/** A phrase for each wanted field that has another value. */
export function differences(found: unknown, wanted: Readonly<Record<string, unknown>>): readonly string[] {
  return Object.entries(wanted)
    .filter(([key, value]) => member(found, key) !== value)
    .map(
      ([key, value]) => `${key} is ${JSON.stringify(member(found, key)) ?? 'not set'}, not ${JSON.stringify(value)}`,
    );
}
