/**
 * The interface between the operator and an identity provider, which `keycloak/` and `oidc/` implement. The methods
 * throw errors that `failureOf` can explain.
 */

import type { ProviderError } from '../../oauth/admin-session.ts';
import type { Explanation } from './failure.ts';
import type { Registration } from './registration.ts';

/** The client of one identity, merged from the registrations that share it. */
export interface DesiredClient
  extends Pick<
    Registration,
    'identity' | 'method' | 'logsIn' | 'type' | 'spiffeId' | 'isRetained' | 'hasLongTasks' | 'allowsToolLogin'
  > {
  /** The workloads that share the client, sorted. See `workloadPath` for the format. */
  readonly workloads: readonly string[];
  /** The audiences that the workloads request and may have, sorted. */
  readonly audiences: readonly string[];
  /** A hash of the annotations that request a rotation of the secret. Empty if there are none. */
  readonly rotationRequest: string;
}

/** A client that this install has registered or adopted. */
export interface OwnClient {
  readonly identity: string;
  readonly clientId: string;
  /** One of the workloads that the client was registered for. See `workloadPath` for the format. */
  readonly workload: string;
  readonly isRetained: boolean;
  /** A person has disabled the client. It is then never removed, because a new client in its place would be enabled. */
  readonly isDisabled?: boolean;
  /** The audiences that the operator has granted. Undefined if the provider cannot grant any. */
  readonly audiences: readonly string[] | undefined;
}

export interface Credentials {
  readonly clientId: string;
  readonly secret: string;
}

/** The lifetime of a client secret, in epoch milliseconds by the provider's clock. */
export interface Expiry {
  readonly issuedMs: number;
  readonly expiresMs: number;
}

export interface EnsuredClient extends OwnClient {
  /** Present if a policy of the provider limits the lifetime of `secret`. */
  readonly expiry?: Expiry | undefined;
  /**
   * Undefined if the client has no secret that the operator can rotate. `sinceMs` is when the secret was set, in epoch
   * milliseconds. `request` is the last `rotationRequest` that was carried out.
   */
  readonly secret: { readonly value: string; readonly sinceMs: number; readonly request: string } | undefined;
  /** Sentences for the condition's message, mostly about what the operator could not do. */
  readonly notes: readonly string[];
  /**
   * The scope that the registrar's `userClients` and `loginClients` use to get this client's audience, if there is one.
   */
  readonly loginScope?: string | undefined;
}

/** The hints and callbacks that `ensure` gets from its caller. A callback may throw, which ends the attempt. */
export interface EnsureSteps {
  /** The client is expected to exist. */
  readonly isExpected: boolean;
  /**
   * A sidecar was refused a token or a person asked for a check, so checks that cost an extra request are worthwhile.
   */
  readonly isSuspect: boolean;
  /** Returns the secret to use for a client that has none. */
  newSecret(): string;
  /** Writes the workload's Secret. `isNew` says that the client is new, so the Secret probably does not exist yet. */
  deliver(credentials: Credentials, isNew: boolean): Promise<void>;
  /**
   * Called before one of the operator's clients is corrected, with the fields that differ. The list is empty if the
   * client is gone.
   */
  correcting(fields: readonly string[]): void;
}

/** A snapshot of the operator's clients in a realm. */
export interface Listing {
  /** The issuer that the provider states in its discovery document. */
  readonly issuer: string;
  readonly clients: readonly OwnClient[];
  /** The clients named in the registrar's `audiences` that exist. */
  readonly audiences: readonly string[];
  /** The number of requests that the listing took. */
  readonly requests: number;
  /** Like `ClientProvider.ensure`, but takes the client's current state from this listing instead of requesting it. */
  readonly ensure: ClientProvider['ensure'];
}

export interface ClientProvider {
  list(): Promise<Listing>;
  /** Reads the client, and creates, adopts or corrects it. It is called only after `list` has succeeded once. */
  readonly ensure: (desired: DesiredClient, steps: EnsureSteps) => Promise<EnsuredClient>;
  /** Sets a secret that the operator has chosen. Absent if only the provider can choose secrets. */
  readonly replaceSecret?: (client: EnsuredClient, secret: string, request: string) => Promise<void>;
  /**
   * Has the provider generate a new secret. With `keepsOld`, the old one stays valid for as long as the provider's
   * policy allows.
   */
  readonly regenerateSecret?: (client: EnsuredClient, keepsOld: boolean) => Promise<string>;
  /** Takes audiences away from a client. Absent if the provider cannot grant any. */
  readonly revoke?: (client: OwnClient, audiences: readonly string[]) => Promise<void>;
  /**
   * Resolves to undefined if the client is removed or was already gone. Otherwise it resolves to a message about what
   * is left.
   */
  remove(client: OwnClient): Promise<string | undefined>;
  /** Explains an error response. `failureOf` handles outages and rate limits itself. */
  readonly explain: (error: ProviderError) => Explanation;
}
