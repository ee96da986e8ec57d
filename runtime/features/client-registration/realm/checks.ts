/**
 * Requests a check of a client between resyncs, when a sidecar reports that the provider refused its token request or
 * when a person changes the annotation for a check. The checks are rate limited.
 */

import { isEqualJson } from '../../../encoding/json.ts';
import { keyText } from '../../../encoding/object-key.ts';
import type { Clock } from '../../../engine/types.ts';
import { type BackOff, delayMs } from '../../../process/back-off.ts';
import type { Registration } from '../registration.ts';
import type { Members } from './members.ts';

export interface ChecksOptions {
  readonly members: Pick<Members, 'calleesOf'>;
  readonly clock: Clock;
  readonly random: () => number;
  readonly check: (identity: string) => void;
}

export interface Checks {
  /**
   * Requests a check if the registration has a new refusal or a new check request. `before` is its previous version.
   */
  follow(registration: Registration, before: Registration | undefined): void;
  /** Stops repeating the checks for this registration. */
  forget(registration: Registration): void;
  stop(): void;
}

/**
 * A second fault would not change a refusal that is already reported, so the check repeats for as long as the refusal
 * lasts.
 */
const repetition: BackOff = { baseMs: 5_000, capMs: 30_000, jitter: 0.1 };
/**
 * The pause after a batch of checks. However many sidecars report refusals, a realm gets at most five checks a second
 * on average, and one client gets at most one a second.
 */
const spacingMs = { perClient: 200, min: 1_000 } as const;

export function createChecks({ members, clock, random, check }: ChecksOptions): Checks {
  const due = new Set<string>();
  const repeating = new Map<string, () => void>();
  let cancelPause: (() => void) | undefined;
  const idOf = ({ key }: Registration) => keyText(key);

  function flush(): void {
    const identities = [...due];
    due.clear();
    const pauseMs = Math.max(spacingMs.min, identities.length * spacingMs.perClient);
    cancelPause = identities.length === 0 ? undefined : clock.after(pauseMs, flush);
    identities.forEach(check);
  }

  /**
   * The called clients are checked too, because a fault in one of them shows only as a refusal at the sidecars of its
   * callers.
   */
  function requestCheck({ identity, refusal }: Registration): void {
    for (const each of [identity, ...(refusal?.isOfRoute ? members.calleesOf(identity) : [])]) due.add(each);
    if (cancelPause === undefined) flush();
  }

  function repeatCheck(registration: Registration, times: number): void {
    requestCheck(registration);
    const again = () => repeatCheck(registration, times + 1);
    repeating.set(idOf(registration), clock.after(delayMs(repetition, times, random), again));
  }

  function forget(registration: Registration): void {
    repeating.get(idOf(registration))?.();
    repeating.delete(idOf(registration));
  }

  return {
    forget,
    follow: (registration, before) => {
      if (before !== undefined && registration.checkRequest !== before.checkRequest) requestCheck(registration);
      if (isEqualJson(registration.refusal, before?.refusal)) return;
      forget(registration);
      if (registration.refusal !== undefined) repeatCheck(registration, 0);
    },
    stop: () => {
      cancelPause?.();
      for (const cancel of repeating.values()) cancel();
    },
  };
}
