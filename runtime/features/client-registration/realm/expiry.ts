/**
 * Decides when to renew a client secret that a policy of the provider lets expire. A rotation does not help here, because only a
 * secret that the provider itself generates gets a new expiry date. `sync-client.ts` carries out the decision.
 */

import { annotations } from '../../../api/names.ts';
import type { KubeEvent } from '../../../engine/types.ts';
import type { Expiry } from '../provider.ts';

export interface ExpiryFacts {
  readonly clientId: string;
  readonly expiry: Expiry;
  /** The wall-clock time, in epoch milliseconds. */
  readonly nowMs: number;
  /** What is left of the `cooldownMs` of the last renewal. */
  readonly cooldownLeftMs: number;
  /** The field manager that created the workload's Secret. Undefined if the operator created it or may take it over. */
  readonly maker: string | undefined;
}

export type ExpiryStep =
  /** Look again after `afterMs`. A `note` warns that the operator may not renew the secret. */
  | { readonly kind: 'wait'; readonly afterMs: number; readonly note?: string }
  /** The secret has expired, and the operator may not renew it. */
  | { readonly kind: 'fail'; readonly message: string }
  /**
   * Renew the secret, record `event`, and do not renew it again for `cooldownMs`. If the provider's clock is far behind ours, every
   * new secret looks old, and a second renewal would invalidate the secret that the pods still have.
   */
  | { readonly kind: 'renew'; readonly isExpired: boolean; readonly cooldownMs: number; readonly event: KubeEvent };

const hourMs = 3_600_000;
/** Node's timers overflow after 24 days, and a resync comes long before that. */
const maxWaitMs = 24 * hourMs;

/** A secret is renewed in the last fifth of its lifetime. */
export function expiryStep({ clientId, expiry, nowMs, cooldownLeftMs, maker }: ExpiryFacts): ExpiryStep {
  const { issuedMs, expiresMs } = expiry;
  const fifthMs = (expiresMs - issuedMs) / 5;
  const leftMs = Math.max(expiresMs - fifthMs - nowMs, cooldownLeftMs);
  if (leftMs > 0) return { kind: 'wait', afterMs: Math.min(leftMs, maxWaitMs) };
  const isExpired = nowMs >= expiresMs;
  const date = new Date(expiresMs).toISOString();
  if (maker !== undefined) {
    const why = `The operator does not replace it, because ${maker} made the Secret and could put the old value back. To let the operator take over the Secret, set the annotation ${annotations.rotateClientSecret}.`;
    return isExpired
      ? { kind: 'fail', message: `The secret of client ${clientId} expired at ${date}. ${why}` }
      : { kind: 'wait', afterMs: hourMs, note: `Its secret expires at ${date}. ${why}` };
  }
  const action = 'RegisterClient';
  const note = `Client ${clientId} has a new secret, because the old one ${isExpired ? 'expired' : 'would have expired'} at ${date} under the realm’s policy.`;
  const event: KubeEvent = isExpired
    ? { type: 'Warning', reason: 'SecretExpired', action, note }
    : { type: 'Normal', reason: 'SecretRotated', action, note };
  return { kind: 'renew', isExpired, cooldownMs: Math.min(fifthMs, hourMs), event };
}
