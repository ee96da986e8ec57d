/** The state of one agent in `rossoctl status`. This is the stable shape of `-o json`. */

import type { Condition } from '../api/conditions.ts';
import type { AgentCalls } from '../api/fleet.ts';
import type { Severity } from '../features/agent-runtime/conditions/healthy.ts';

/** The highest severity among an agent's troubles; `ok` if it has none, or only notes. */
export const states = ['error', 'waiting', 'warning', 'ok'] as const;

export interface Trouble {
  readonly severity: Severity;
  /** The AgentRuntime condition that reports it, such as `PodsReady`, if any; the AgentCard's `Reachable`; or `Calls`. */
  readonly type?: string | undefined;
  readonly reason?: string | undefined;
  readonly message: string;
  /** RFC 3339. */
  readonly since?: string | undefined;
  /** Of the type `Calls`: the host whose calls fail, as the agent spells it. Absent for inbound calls. */
  readonly target?: string | undefined;
  /** Of the type `Calls`: what to do, in Markdown. */
  readonly remedy?: string | undefined;
}

export interface PodNumbers {
  /** Undefined: the workload is not there, or cannot be read. */
  readonly ready?: number;
  readonly wanted?: number;
  /** With the settings that a new one would get. */
  readonly current: number;
  readonly other: number;
  /** Without sidecars. */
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
  /** Of the OAuth client that the operator has registered, if any. It is the audience of callers' tokens. */
  readonly clientId?: string;
  readonly pods: PodNumbers;
  /** Of the last five minutes. Absent if the operator could not be asked. */
  readonly calls?: AgentCalls;
  readonly troubles: readonly Trouble[];
  /** How it would get an AgentCard, if it has none and may speak A2A. */
  readonly hint?: string;
}
