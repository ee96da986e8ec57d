/** What the operator needs of an identity provider. Every method throws what `failureOf` can explain. */

import type { ProviderError } from '../../oauth/admin-session.ts';
import type { Explanation } from './failure.ts';
import type { Registration } from './registration.ts';

/** The client of one identity, merged from the registrations that share it. */
export interface DesiredClient
  extends Pick<
    Registration,
    'identity' | 'method' | 'logsIn' | 'type' | 'spiffeId' | 'isRetained' | 'hasLongTasks' | 'allowsToolLogin'
  > {
  /** See `workloadPath`; sorted. */
  readonly workloads: readonly string[];
  /** Those that it asks for and is granted; sorted. */
  readonly audiences: readonly string[];
  /** A hash of the annotation that asks for a rotation; empty if there is none. */
  readonly rotationRequest: string;
}

/** A client that this install has registered or adopted. */
export interface OwnClient {
  readonly identity: string;
  readonly clientId: string;
  /** See `workloadPath`. */
  readonly workload: string;
  readonly isRetained: boolean;
  /** A person has disabled it. It is never removed, because its successor would be enabled. */
  readonly isDisabled?: boolean;
  /** Those that the operator has granted it; undefined if the provider cannot grant any. */
  readonly audiences: readonly string[] | undefined;
}

export interface Credentials {
  readonly clientId: string;
  readonly secret: string;
}

/** In epoch milliseconds, by the provider's clock. */
export interface Expiry {
  readonly issuedMs: number;
  readonly expiresMs: number;
}

export interface EnsuredClient extends OwnClient {
  /** Present if a policy of the provider limits the life of `secret`. */
  readonly expiry?: Expiry | undefined;
  /** Undefined if the pods do not log in with a secret. `sinceMs` is in epoch milliseconds; `request`: the last one that was served. */
  readonly secret: { readonly value: string; readonly sinceMs: number; readonly request: string } | undefined;
  /** Sentences on what is left undone. */
  readonly notes: readonly string[];
  /** The scope with which the registrar's `userClients` and `loginClients` get its audience, if there is one. */
  readonly loginScope?: string | undefined;
}

/** What `ensure` may call on its way. Each may throw, which ends the attempt. */
export interface EnsureSteps {
  /** The client is expected to exist. */
  readonly isExpected: boolean;
  /** A sidecar was refused or a person has asked, so a closer look is worth a request. */
  readonly isSuspect: boolean;
  /** The secret for a client that has none. */
  newSecret(): string;
  /** Writes the Secret, before the client is created or changed. */
  deliver(credentials: Credentials, isNew: boolean): Promise<void>;
  /** Called with what differs on a client of ours, before it is corrected; with nothing if the client is gone. */
  correcting(fields: readonly string[]): void;
}

export interface Listing {
  /** What the provider calls itself. */
  readonly issuer: string;
  readonly clients: readonly OwnClient[];
  /** Those of the registrar's `audiences` that exist. */
  readonly audiences: readonly string[];
  /** How many requests it took. */
  readonly requests: number;
  /** As `ClientProvider.ensure`, taking the client's state from this listing. */
  readonly ensure: ClientProvider['ensure'];
}

export interface ClientProvider {
  list(): Promise<Listing>;
  /** Reads the client, and creates, adopts or corrects it. `list` has succeeded before. */
  readonly ensure: (desired: DesiredClient, steps: EnsureSteps) => Promise<EnsuredClient>;
  /** Absent if the provider chooses secrets itself. */
  readonly replaceSecret?: (client: EnsuredClient, secret: string, request: string) => Promise<void>;
  /** Has the provider generate a secret. `keepsOld`: the old one stays valid for as long as the provider's policy allows. */
  readonly regenerateSecret?: (client: EnsuredClient, keepsOld: boolean) => Promise<string>;
  /** Takes these audiences away. Absent if it grants none. */
  readonly revoke?: (client: OwnClient, audiences: readonly string[]) => Promise<void>;
  /** A client that is gone counts as removed. Resolves to sentences on what is left, if a person must remove that. */
  remove(client: OwnClient): Promise<string | undefined>;
  /** Explains an error response. `failureOf` handles outages and rate limits itself. */
  readonly explain: (error: ProviderError) => Explanation;
}
