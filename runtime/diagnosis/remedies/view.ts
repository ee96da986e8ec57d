/** The inputs of a remedy: a refused call, and the part of the cluster that the user is allowed to see. */

import type { AuditLine } from '../../api/activity.ts';
import type { AgentRuntime } from '../../api/agent-runtime.ts';
import type { AgentKey } from '../../api/fleet.ts';
import type { Effective } from '../../config/layers.ts';

/**
 * The fields of an audit line that a remedy needs, together with its agent. The texts come from a pod or a caller, so
 * they are untrusted.
 */
export interface RefusedCall {
  /** The agent whose sidecar made the decision. */
  readonly agent: AgentKey;
  readonly direction: AuditLine['direction'];
  readonly reason: string;
  /** For an outbound call, the host as the agent spelt it, without the port. */
  readonly target: string;
  /** For an inbound call, the caller's SPIFFE ID or OAuth client, if it is known. */
  readonly caller?: string | undefined;
  readonly method?: string | undefined;
  /** True if the sidecar let an outbound call through, for `reason`, and the target answered 401 or 403. */
  readonly isRefusedByTarget?: boolean | undefined;
}

/** The view may be incomplete. A remedy is then less specific, but still correct. */
export interface RemedyView {
  readonly runtimes: readonly AgentRuntime[];
  /** The agent that a pod of `namespace` reaches under `host`, if there is exactly one. */
  readonly agentAt: (host: string, namespace: string) => AgentKey | undefined;
  /** Undefined if the configuration cannot be read. */
  readonly configOf: (runtime: AgentRuntime) => Effective | undefined;
}
