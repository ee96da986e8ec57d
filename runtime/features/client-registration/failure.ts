/** Why a client is not registered, as the reason and message of the condition `ClientRegistered`. */

import type { agentRuntimeReasons } from '../../api/conditions.ts';
import type { Registrar } from '../../config/registrars.ts';
import { isRoleMissing, ProviderError } from '../../oauth/admin-session.ts';

type Reason = (typeof agentRuntimeReasons.ClientRegistered)[number];

export class RegistrationFailure extends Error {
  readonly reason: Reason;
  /** `realm`: every other client would fail alike. */
  readonly scope: 'client' | 'realm';
  readonly retryAfterMs: number;

  constructor(reason: Reason, message: string, scope: 'client' | 'realm' = 'client', retryAfterMs = 0) {
    super(message);
    this.reason = reason;
    this.scope = scope;
    this.retryAfterMs = retryAfterMs;
  }
}

/** With these the client is still ours, and what was withdrawn from it is gone. A person must act before anything else is changed. */
export const heldReasons: readonly Reason[] = [
  'SecretTaken',
  'SecretForbidden',
  'SecretExpired',
  'ClientConflict',
  'ClientDisabled',
];

/** One wrong `Retry-After` must not stop a realm for hours. */
const longestWaitMs = 600_000;

/** Any error as a failure. Errors of the API server count as a delay. */
export function failureOf(error: unknown, registrar: Registrar): RegistrationFailure {
  if (error instanceof RegistrationFailure) return error;
  if (error instanceof ProviderError) return providerFailure(error, registrar);
  const why = error instanceof Error ? error.message : String(error);
  return new RegistrationFailure('ClientPending', `The operator tries again: ${why}.`);
}

function providerFailure(error: ProviderError, registrar: Registrar): RegistrationFailure {
  const waitMs = Math.min((error.retryAfterSeconds ?? 0) * 1000, longestWaitMs);
  const ofRealm = outageVerdict(error) ?? realmVerdict(error, registrar);
  const [reason, next] = ofRealm ?? clientVerdict(error, registrar);
  const message = `The identity provider at ${addressOf(error, registrar)} ${error.message.replace(/\.$/, '')}. ${next}`;
  return new RegistrationFailure(reason, message, ofRealm === undefined ? 'client' : 'realm', waitMs);
}

/** A login may go to either address. */
function addressOf({ operation }: ProviderError, { url, adminUrl }: Registrar): string {
  if (adminUrl === '') return url;
  return ['login', 'discovery'].includes(operation) ? `${adminUrl} or ${url}` : adminUrl;
}

type Verdict = readonly [reason: Reason, next: string];

function outageVerdict({ status = 0, retryAfterSeconds }: ProviderError): Verdict | undefined {
  if (status === 429 || (status === 503 && retryAfterSeconds)) return ['ClientPending', 'The operator slows down.'];
  return [0, 502, 503, 504].includes(status) ? ['ProviderUnavailable', 'The operator tries again.'] : undefined;
}

/** Undefined if the failure concerns one client. */
function realmVerdict(error: ProviderError, registrar: Registrar): Verdict | undefined {
  const { operation, status = 0 } = error;
  if (registrar.provider === 'oidc') {
    const next = 'Check url in oauthClients.registrars: it must be the issuer.';
    return operation === 'discovery' ? ['ProviderUnavailable', next] : undefined;
  }
  const isLogin = ['login', 'discovery'].includes(operation);
  if (status === 404 && /realm (does not exist|not found)/i.test(error.message)) {
    return ['RealmMissing', `Create realm ${registrar.realm} with rossoctl prepare-realm.`];
  }
  if ((isLogin ? [400, 401, 403] : [401]).includes(status)) return ['LoginRefused', loginRemedy(registrar)];
  if (isRoleMissing(error))
    return ['RightMissing', 'Give the registrar’s service account the role manage-clients of realm-management.'];
  if (!isLogin && operation !== 'list') return undefined;
  return ['ProviderUnavailable', status < 500 ? checkAddresses : 'Its log says why.'];
}

const checkAddresses =
  'Check url in oauthClients.registrars: it must lead to the realm. If a proxy keeps /admin from that address, set adminUrl there to one that serves the admin API.';

function clientVerdict({ operation, status = 0 }: ProviderError, registrar: Registrar): Verdict {
  const { provider, realm, credentialsSecret } = registrar;
  if (provider === 'oidc' && status < 500) {
    // Clients that exist have tokens of their own, so this stops no other.
    const renew = `The initial access token may be expired or used up: put a new one into Secret ${credentialsSecret} in the operator’s namespace.`;
    if (operation === 'create' && [401, 403].includes(status)) return ['LoginRefused', renew];
    return ['ClientRefused', 'Check its rules for dynamic client registration.'];
  }
  // The client was deleted after it was read.
  if (status === 404) return ['ClientPending', 'The operator tries again.'];
  if (status >= 500) return ['ProviderUnavailable', 'Its log says why.'];
  if (status === 403)
    return ['ProviderUnavailable', 'A proxy or a firewall in front of Keycloak refuses this request.'];
  return ['ClientRefused', `Check the client policies of realm ${realm}.`];
}

function loginRemedy({ credentialsSecret }: Registrar): string {
  return credentialsSecret === ''
    ? 'The operator logs in with its ServiceAccount token: rossoctl prepare-realm checks what that needs. If Keycloak’s clock is behind the cluster’s, set allowedClockSkew of the realm’s identity provider to 30.'
    : `Correct client-id.txt and client-secret.txt of Secret ${credentialsSecret} in the operator’s namespace.`;
}
