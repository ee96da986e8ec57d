/** Replaces a client secret before a policy of the provider lets it expire. Only a secret that the provider generates gets a new date. */

import { annotations } from '../../../api/names.ts';
import type { Clock, KubeEvent } from '../../../engine/types.ts';
import { RegistrationFailure } from '../failure.ts';
import type { Expiry } from '../provider.ts';

export interface ExpiringSecret {
  readonly clientId: string;
  readonly expiry: Expiry;
  /** Who made the Secret, unless the operator did or may take it over. */
  readonly maker: string | undefined;
  /** Has the provider generate a secret, and writes that into the Secret. */
  readonly renew: (isExpired: boolean) => Promise<void>;
}

export interface ExpiryOutcome {
  readonly isRenewed?: true;
  readonly note?: string;
  /** When to look again. */
  readonly afterMs?: number;
}

const action = 'RegisterClient';
/** Node's timers overflow after 24 days, and a resync comes long before. */
const longestWaitMs = 86_400_000;

/** Renews a secret in the last fifth of its life. Throws `SecretExpired` if it has expired and cannot be renewed. */
export function createExpiryKeeper(clock: Clock, emit: (event: KubeEvent) => void) {
  /** If the provider's clock is far behind, every new secret looks old. A second renewal would void the secret that pods still have. */
  let notBeforeMs = -Infinity;

  return async ({
    clientId,
    expiry: { issuedMs, expiresMs },
    maker,
    renew,
  }: ExpiringSecret): Promise<ExpiryOutcome> => {
    const [nowMs, fifthMs] = [clock.now().getTime(), (expiresMs - issuedMs) / 5];
    const leftMs = Math.max(expiresMs - fifthMs - nowMs, notBeforeMs - clock.monotonicMs());
    if (leftMs > 0) return { afterMs: Math.min(leftMs, longestWaitMs) };
    const [isExpired, date] = [nowMs >= expiresMs, new Date(expiresMs).toISOString()];
    if (maker !== undefined) {
      const why = `The operator does not replace it, because ${maker} made the Secret and could put the old value back. The annotation ${annotations.rotateClientSecret} hands the Secret to the operator.`;
      if (!isExpired) return { note: `Its secret expires at ${date}. ${why}` };
      throw new RegistrationFailure('SecretExpired', `The secret of client ${clientId} expired at ${date}. ${why}`);
    }
    await renew(isExpired);
    notBeforeMs = clock.monotonicMs() + Math.min(fifthMs, 3_600_000);
    const note = `Client ${clientId} has a new secret, because the realm’s policy ${isExpired ? 'ended' : 'would have ended'} the old one at ${date}.`;
    emit(
      isExpired
        ? { type: 'Warning', reason: 'SecretExpired', action, note }
        : { type: 'Normal', reason: 'SecretRotated', action, note },
    );
    return { isRenewed: true };
  };
}
