/**
 * The data that passes between the controller and a realm: the client that an AgentRuntime needs, and the realm's
 * report on it.
 */

import type { Registrar } from '../../config/registrars.ts';
import type { PlatformConfig } from '../../config/schema/platform.ts';
import type { KubeEvent, ObjectKey, OwnerReference } from '../../engine/types.ts';
import type { RegistrationFailure } from './failure.ts';

export interface Registration {
  /** The namespace and name of the AgentRuntime. */
  readonly key: ObjectKey & { readonly namespace: string };
  readonly workload: OwnerReference;
  readonly type: 'agent' | 'tool';
  /** See `clientIdentity`. Registrations with the same identity share a client. */
  readonly identity: string;
  readonly method: PlatformConfig['identity']['clientAuth'];
  /** False if the pods have no sidecar. The client then only serves as an audience for callers. */
  readonly logsIn: boolean;
  /**
   * The pods' SPIFFE ID. The Go operator uses it as the ID of a client with a secret, so it is needed to adopt such a
   * client.
   */
  readonly spiffeId: string;
  /** The audiences that the workload's routes request. */
  readonly audiences: readonly string[];
  /** Globs of the workloads that may get tokens for this one. */
  readonly callers: readonly string[];
  /** The sidecars request refresh tokens, because `identity.taskMinutes` is set. */
  readonly hasLongTasks: boolean;
  /** People may log in to the workload even if it is a tool. */
  readonly allowsToolLogin: boolean;
  /** The client is kept when the workload is no longer enrolled. */
  readonly isRetained: boolean;
  /** The age in days at which the secret is rotated, or 0 for never. */
  readonly secretDays: number;
  /** The value of the annotation that requests a rotation of the secret. Empty if it is not set. */
  readonly rotationRequest: string;
  /** The value of the annotation that requests a check of the client. Empty if it is not set. */
  readonly checkRequest: string;
  /**
   * Present while a sidecar reports that the provider refuses it a token. With `isOfRoute`, the called client may be at
   * fault.
   */
  readonly refusal?: { readonly message: string; readonly isOfRoute: boolean } | undefined;
  /** The AgentRuntime's status already says that this client exists. */
  readonly wasRegistered: boolean;
  /**
   * Changes when the spec of the AgentRuntime or of the workload changes. A failed registration is then retried at
   * once.
   */
  readonly revision: string;
}

/** A registration together with the registrar that serves it. */
export interface Served {
  readonly registrar: Registrar;
  readonly registration: Registration;
}

/** Returns a path such as `team1/Deployment/weather`, which is stored with the client to name its workload. */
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
  /** The audiences for which the client may get tokens. Undefined if the provider cannot grant any. */
  readonly audiences: readonly string[] | undefined;
  /** Sentences for the condition's message, mostly about what the operator could not do. */
  readonly notes: readonly string[];
  /** The scope that people request to get this client's audience, if there is one. */
  readonly loginScope?: string | undefined;
}

export interface Report {
  readonly client: Registered | undefined;
  /** The failure of the last attempt for this client or, if there is none, the failure of the whole realm. */
  readonly failure: RegistrationFailure | undefined;
  /** How long the client has been queued, including a running attempt. Undefined if it is not queued. */
  readonly waitingMs: number | undefined;
  /** The names of some of the other AgentRuntimes that share this client. */
  readonly sharedWith: readonly string[];
  /** The issuer that the provider states. Undefined until the provider has responded. */
  readonly issuer: string | undefined;
  /** The events since the last report. */
  readonly events: readonly KubeEvent[];
  /** The values in the workload's Secret have changed since the last report. */
  readonly isSecretNew: boolean;
}
