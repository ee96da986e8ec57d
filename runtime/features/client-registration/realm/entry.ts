/** Everything that a realm remembers about one client. An entry is plain data, and it is also the client's job in the realm's queue. */

import type { KubeEvent } from '../../../engine/types.ts';
import type { RegistrationFailure } from '../failure.ts';
import type { DesiredClient, Listing } from '../provider.ts';
import type { Registered, Registration } from '../registration.ts';
import type { Job } from './queue.ts';
import type { RotationState } from './rotation.ts';

/** All times are monotonic. */
export interface ClientEntry extends Job {
  readonly kind: 'client';
  readonly identity: string;

  // The next attempt, which `attempts.ts` schedules.

  /** When the entry was queued. It stays set until its attempt has finished. */
  dueSinceMs?: number | undefined;
  isUrgent: boolean;
  /** A sidecar was refused a token or a person asked for a check, so the next attempt examines the client more closely. */
  isSuspect: boolean;
  /** A listing of the realm that is recent enough for the next attempt, which then need not look up the client. */
  listing?: Listing | undefined;
  /** The inputs of the last attempt, as JSON. When they change, the entry is queued again. */
  attemptedInputs?: string;
  /** The desired client as it was last seen, which is compared with the next one to notice a withdrawn permission. */
  lastDesired?: DesiredClient | undefined;
  failuresInARow: number;
  /** Cancels the timer that queues the entry again. */
  cancelTimer?: () => void;

  // What `sync-client.ts` remembers from one attempt to the next.

  /** The secret that the pods have, if it is known. A new client gets this secret, so that the pods keep working. */
  podsSecret?: string | undefined;
  /** The desired client of the last successful attempt, as JSON. */
  appliedClient?: string;
  /** When the operator recently reverted changes that somebody else had made to the client. */
  correctionsAtMs: readonly number[];
  /** The last values of the annotation that requests a check. A new value clears `correctionsAtMs`. */
  checkRequest: string;
  rotation: RotationState;
  /** An expiring secret is not renewed again before this time. */
  noRenewalBeforeMs: number;

  // What is reported to the AgentRuntimes.

  /** The client as the last successful attempt left it. */
  client?: Registered;
  /** The failure of the last attempt, if it concerned only this client. */
  failure?: RegistrationFailure | undefined;
  /** The events that have not been reported yet. */
  readonly events: KubeEvent[];
  /** The values in the Secret have changed since the last report. */
  isSecretNew: boolean;
}

export function newEntry({ identity, key: { namespace } }: Registration): ClientEntry {
  return {
    kind: 'client',
    identity,
    namespace,
    isUrgent: false,
    isSuspect: false,
    failuresInARow: 0,
    correctionsAtMs: [],
    checkRequest: '',
    rotation: { phase: 'idle' },
    noRenewalBeforeMs: -Infinity,
    events: [],
    isSecretNew: false,
  };
}

export type ClientState = 'registered' | 'pending' | 'failed';

export function stateOf({ failure, client }: ClientEntry): ClientState {
  if (failure !== undefined) return 'failed';
  return client === undefined ? 'pending' : 'registered';
}

/** Whether the entry is in the queue or its attempt is running. */
export function isDue({ dueSinceMs }: ClientEntry): boolean {
  return dueSinceMs !== undefined;
}
