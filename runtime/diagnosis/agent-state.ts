/**
 * The state of one agent, as `rossoctl status` and the fleet page show it. `status -o json` prints this shape, so it is
 * stable.
 */

import type { Condition } from '../api/conditions.ts';
import type { AgentCalls } from '../api/fleet.ts';
import type { Severity } from '../features/agent-runtime/conditions/healthy.ts';

/**
 * An agent's state is the highest severity among its troubles. It is `ok` if the agent has no troubles, or only notes.
 */
export const states = ['error', 'waiting', 'warning', 'ok'] as const;

export interface Trouble {
  readonly severity: Severity;
  /**
   * The type of the condition that reports it, such as `PodsReady` or the AgentCard's `Reachable`. It is `Calls` for
   * failing calls.
   */
  readonly type?: string | undefined;
  readonly reason?: string | undefined;
  readonly message: string;
  /** When it began, in RFC 3339 format. */
  readonly since?: string | undefined;
  /** For the type `Calls`, the host whose calls fail, as the agent spells it. It is absent for inbound calls. */
  readonly target?: string | undefined;
  /** For the type `Calls`, what to do about it, in Markdown. */
  readonly remedy?: string | undefined;
}

export interface PodNumbers {
  /** `ready` and `wanted` are absent if the workload does not exist or cannot be read. */
  readonly ready?: number;
  readonly wanted?: number;
  /** The pods that have the settings that a new pod would get. `other` counts the injected pods that do not. */
  readonly current: number;
  readonly other: number;
  /** The pods without sidecars. */
  readonly bare: number;
}

export interface AgentState {
  readonly namespace: string;
  readonly name: string;
  readonly type: string;
  readonly target: { readonly kind: string; readonly name: string };
  readonly state: (typeof states)[number];
  /** `Pending`, `Active`, `Error` or `Deleting`; `-` before the first reconcile. */
  readonly phase: string;
  /** The status of the `Ready` condition (the workload is configured); `-` if it is absent. */
  readonly ready: Condition['status'] | '-';
  /** The ID of the OAuth client that the operator has registered, if any. It is the audience of callers' tokens. */
  readonly clientId?: string;
  readonly pods: PodNumbers;
  /** Figures for the calls of the last five minutes. They are absent if the operator could not be asked. */
  readonly calls?: AgentCalls;
  readonly troubles: readonly Trouble[];
  /** Says how to get an AgentCard, if the agent has none and might speak A2A. */
  readonly hint?: string;
}
