/** What an AgentRuntime asks of its realm, and what the realm reports back. */

import type { Registrar } from '../../config/registrars.ts';
import type { PlatformConfig } from '../../config/schema/platform.ts';
import type { KubeEvent, ObjectKey, OwnerReference } from '../../engine/types.ts';
import type { RegistrationFailure } from './failure.ts';

export interface Registration {
  /** The AgentRuntime. */
  readonly key: ObjectKey & { readonly namespace: string };
  readonly workload: OwnerReference;
  readonly type: 'agent' | 'tool';
  /** See `clientIdentity`. Registrations with one identity share a client. */
  readonly identity: string;
  readonly method: PlatformConfig['identity']['clientAuth'];
  /** False: the pods have no sidecar, and the client is only an audience. */
  readonly logsIn: boolean;
  /** The pods' SPIFFE ID, which the Go operator takes as the ID of a client with a secret. */
  readonly spiffeId: string;
  /** Those that its routes ask for. */
  readonly audiences: readonly string[];
  readonly callers: readonly string[];
  /** Its sidecars ask for refresh tokens, because `identity.taskMinutes` is set. */
  readonly hasLongTasks: boolean;
  /** People may get tokens for it although it is a tool. */
  readonly allowsToolLogin: boolean;
  readonly isRetained: boolean;
  readonly secretDays: number;
  /** The value of the annotation that asks for a rotation; empty if there is none. */
  readonly rotationRequest: string;
  /** The value of the annotation that asks for a check; empty if there is none. */
  readonly checkRequest: string;
  /** Present while a sidecar reports that the provider refuses it a token. `isOfRoute`: the called client may be at fault. */
  readonly refusal?: { readonly message: string; readonly isOfRoute: boolean } | undefined;
  /** The status says that this client exists. */
  readonly wasRegistered: boolean;
  /** A change retries a failed registration at once. */
  readonly revision: string;
}

/** A registration with the realm that serves it. */
export interface Served {
  readonly registrar: Registrar;
  readonly registration: Registration;
}

/** The value of a client's attribute `rossoctl.workload`: `team1/Deployment/weather`. */
export function workloadPath({ key, workload }: Registration): string {
  return `${key.namespace}/${workload.kind}/${workload.name}`;
}

export function partsOfPath(path: string) {
  const [namespace = '', kind = '', name = ''] = path.split('/');
  return { namespace, kind, name };
}

/** A client as the last successful attempt left it. */
export interface Registered {
  readonly clientId: string;
  readonly logsIn: boolean;
  /** Those for which it may get tokens; undefined if the provider cannot grant any. */
  readonly audiences: readonly string[] | undefined;
  /** Sentences on what is left undone. */
  readonly notes: readonly string[];
  /** The scope with which people get its audience, if there is one. */
  readonly loginScope?: string | undefined;
}

export interface Report {
  readonly client: Registered | undefined;
  /** Of the last attempt for this client, else of the whole realm. */
  readonly failure: RegistrationFailure | undefined;
  /** How long it has been waiting for its turn; undefined if it is not waiting. */
  readonly waitingMs: number | undefined;
  /** Some of the other AgentRuntimes that have this client, by name. */
  readonly sharedWith: readonly string[];
  /** What the provider calls itself, once it has answered. */
  readonly issuer: string | undefined;
  /** Each is reported once. */
  readonly events: readonly KubeEvent[];
  /** The Secret has got other values since the last report. */
  readonly isSecretNew: boolean;
}
