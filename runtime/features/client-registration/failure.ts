/** Turns an error during client registration into the reason and message of the condition `ClientRegistered`. */

import type { agentRuntimeReasons } from '../../api/conditions.ts';
import type { Registrar } from '../../config/registrars.ts';
import { ProviderError } from '../../oauth/admin-session.ts';

type Reason = (typeof agentRuntimeReasons.ClientRegistered)[number];

/** `realm` means that every other client of the realm would fail in the same way. */
type Scope = 'client' | 'realm';

export class RegistrationFailure extends Error {
  readonly reason: Reason;
  readonly scope: Scope;
  readonly retryAfterMs: number;

  constructor(reason: Reason, message: string, scope: Scope = 'client', retryAfterMs = 0) {
    super(message);
    this.reason = reason;
    this.scope = scope;
    this.retryAfterMs = retryAfterMs;
  }
}

/**
 * With these reasons the client is on hold until a person acts. It still belongs to the operator, which still removes withdrawn
 * audiences from it but changes nothing else.
 */
export const heldReasons: readonly Reason[] = [
  'SecretTaken',
  'SecretForbidden',
  'SecretExpired',
  'ClientConflict',
  'ClientDisabled',
];

/** What an error response of a provider means, and a sentence that says what happens next or what to do. */
export interface Explanation {
  readonly scope: Scope;
  readonly reason: Reason;
  readonly next: string;
}

/** The parts of a connection that are needed to explain its errors. */
interface ErrorSource {
  readonly registrar: Registrar;
  readonly provider: { readonly explain: (error: ProviderError) => Explanation };
}

/** Caps `Retry-After`, so that one wrong header cannot stop a realm for hours. */
const maxRetryAfterMs = 600_000;

/** An error that does not come from the provider, such as one of the API server, counts as temporary. */
export function failureOf(error: unknown, { registrar, provider }: ErrorSource): RegistrationFailure {
  if (error instanceof RegistrationFailure) return error;
  if (!(error instanceof ProviderError)) {
    const why = error instanceof Error ? error.message : String(error);
    return new RegistrationFailure('ClientPending', `The operator tries again: ${why}.`);
  }
  const { scope, reason, next } = explainOutage(error) ?? provider.explain(error);
  const message = `The identity provider at ${addressOf(error, registrar)} ${error.message.replace(/\.$/, '')}. ${next}`;
  return new RegistrationFailure(
    reason,
    message,
    scope,
    Math.min((error.retryAfterSeconds ?? 0) * 1000, maxRetryAfterMs),
  );
}

/** Outages and rate limits look the same at every kind of provider. */
function explainOutage({ status = 0, retryAfterSeconds }: ProviderError): Explanation | undefined {
  if (status === 429 || (status === 503 && retryAfterSeconds))
    return { scope: 'realm', reason: 'ClientPending', next: 'The operator slows down.' };
  if ([0, 502, 503, 504].includes(status))
    return { scope: 'realm', reason: 'ProviderUnavailable', next: 'The operator tries again.' };
  return undefined;
}

/** A login may go to either of the registrar's addresses, so its message names both. */
function addressOf({ operation }: ProviderError, { url, adminUrl }: Registrar): string {
  if (adminUrl === '') return url;
  return ['login', 'discovery'].includes(operation) ? `${adminUrl} or ${url}` : adminUrl;
}
