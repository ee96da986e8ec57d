/** The dependencies and the state that the files of this folder share. `realm.ts` creates one `RealmContext` for each realm. */

import type { Registrar } from '../../../config/registrars.ts';
import type { Clock, Log, ObjectKey } from '../../../engine/types.ts';
import type { ClientProvider, OwnClient } from '../provider.ts';
import type { Registration } from '../registration.ts';
import type { Secrets } from '../secrets.ts';
import type { ClientEntry } from './entry.ts';
import type { Members } from './members.ts';
import type { Releases } from './orphans.ts';
import type { Job, Queue } from './queue.ts';

/** A registrar together with the open connection to its identity provider. */
export interface Connection {
  readonly registrar: Registrar;
  readonly provider: ClientProvider;
  /** Whether the registrar's credentials may have changed since the last login. */
  hasNewCredentials(): Promise<boolean>;
  close(): void;
}

export interface RealmOptions {
  readonly secrets: Secrets;
  readonly releases: Releases;
  /** Returns the names of the workload's pods whose sidecar cannot switch to a rotated secret. */
  readonly unfitPods: (registration: Registration) => readonly string[];
  /** Asks the controller to reconcile an AgentRuntime. */
  readonly wake: (key: ObjectKey) => void;
  readonly newSecret: () => string;
  readonly requestsAtOnce: number;
  /** How often every client is compared with the provider. */
  readonly resyncMs: number;
  /** How long a client must be unused before it is removed. */
  readonly removalMs: number;
  readonly random: () => number;
  readonly clock: Clock;
  readonly log: Log;
}

/** Removes those of the listed clients that have been unused for long enough. */
export interface SweepJob extends Job {
  readonly kind: 'sweep';
  readonly clients: readonly OwnClient[];
}

/** Takes from an unused client the audiences that it may no longer call. */
export interface RevokeJob extends Job {
  readonly kind: 'revoke';
  readonly client: OwnClient;
  isUrgent: boolean;
}

export type RealmJob = ClientEntry | SweepJob | RevokeJob;

export interface RealmContext extends RealmOptions {
  /** Replaced when the registrar's settings change. */
  connection: Connection;
  readonly members: Members;
  /** The state of each client, by identity. */
  readonly entries: Map<string, ClientEntry>;
  readonly queue: Queue<RealmJob>;
  /** The monotonic time of the latest slot that a scheduled rotation has reserved. */
  lastRotationSlotMs: number;
  isStopped: boolean;
}
