/**
 * The JSON responses of the fleet API. This file has only types, so that the fleet page can import it. Times are in RFC
 * 3339, and remedies are Markdown.
 */

import type { AuditLine } from './activity.ts';
import type { SidecarState } from './sidecars-page.ts';

/** The fields of every response with status 200. */
export interface Stamp {
  /** The time of the response. It is not part of the ETag. */
  readonly asOf: string;
  /**
   * When the current leader began to receive reports from sidecars. Totals can include older calls, because each
   * sidecar counts from its own start.
   */
  readonly countingSince: string;
}

/** The body of every response with a status of 400 or above. */
export interface FleetError {
  readonly error: 'token' | 'forbidden' | 'not-found' | 'bad-request' | 'busy' | 'unavailable';
  /** What is wrong, and what to do. */
  readonly message: string;
}

/** The response of the route `namespaces`. */
export interface NamespacesAnswer extends Stamp {
  readonly account: string;
  /** Whether the viewer may see every namespace that the install watches. */
  readonly isAll: boolean;
  /** The namespaces that the viewer may see and that contain an AgentRuntime. */
  readonly namespaces: readonly string[];
}

export interface AgentKey {
  readonly namespace: string;
  /** The name of the AgentRuntime. */
  readonly name: string;
}

export interface Tally {
  /** The number of calls, including refused ones. */
  readonly calls: number;
  readonly refused: number;
}

/** A problem of an agent, as `rossoctl status` also shows it. */
export interface FleetTrouble {
  readonly severity: 'error' | 'waiting' | 'warning' | 'note';
  readonly type?: string | undefined;
  readonly reason?: string | undefined;
  readonly message: string;
  readonly since?: string | undefined;
  /** For the type `Calls`, the host to which calls fail. It is absent if inbound calls fail. */
  readonly target?: string | undefined;
  readonly remedy?: string | undefined;
}

/** Statistics on the calls of the last five minutes, as reported by the sidecars of the running pods. */
export interface CallStats {
  readonly succeeded: number;
  readonly failed: number;
  /** The number of calls that the agent's own sidecars refused. */
  readonly refused: number;
  /**
   * A share from 0 to 1. It ignores refused inbound calls, because anybody can cause those. It is absent if there were
   * no other calls.
   */
  readonly successRate?: number;
  readonly perMinute: number;
  /** The time until the response begins. It is absent if no call got a response. */
  readonly latencyMs?: { readonly p50: number; readonly p95: number; readonly p99: number };
}

export interface TargetStats extends CallStats {
  /**
   * NAME.NAMESPACE.svc for a Service, and otherwise the host. `others` groups all targets without a row of their own.
   */
  readonly target: string;
  /** The host names by which the agent called this target. */
  readonly hosts: readonly string[];
  readonly agent?: AgentKey;
  /** Whether the calls to this target are reported as a trouble of the agent. */
  readonly isFailing: boolean;
}

export interface AgentCalls {
  /** Absent if the agent received no calls. */
  readonly inbound?: CallStats;
  /** At most 32 targets. Failing targets come first, followed by the most called. */
  readonly targets: readonly TargetStats[];
  /**
   * The number of running pods whose calls are missing, because their sidecar sends no reports or is of an older
   * release.
   */
  readonly unmeasuredPods: number;
}

/**
 * The response of the route `calls?namespace=`. It has the data that `rossoctl status` cannot read from the cluster's
 * objects.
 */
export interface CallsAnswer extends Stamp {
  /** Here `troubles` contains only the troubles that are derived from calls. */
  readonly agents: readonly (AgentKey & { readonly calls: AgentCalls; readonly troubles: readonly FleetTrouble[] })[];
}

/** `unchecked` means that the install does not verify signatures. */
export type TrustState = 'verified' | 'not-verified' | 'unchecked' | 'no-card';

/** One row in the table of agents. `calls` and `refused` are totals of inbound and outbound calls. */
export interface AgentRow extends AgentKey, Tally {
  readonly type: string;
  readonly state: 'error' | 'waiting' | 'warning' | 'ok';
  readonly trust: TrustState;
  /**
   * The rates over the last five minutes. They are absent until the agent's sidecars have been reporting for a minute.
   */
  readonly callsPerMinute?: number | undefined;
  readonly refusedPerMinute?: number | undefined;
  /** The calls to the agent, and its own calls to all targets together. Each is absent if there were no such calls. */
  readonly inbound?: CallStats | undefined;
  readonly outbound?: CallStats | undefined;
  /**
   * Counts of running pods. `inForce` counts those with the current settings, and `silent` those whose sidecar's calls
   * are missing from the counts.
   */
  readonly pods: { readonly total: number; readonly inForce: number; readonly silent: number };
  /** Sorted with the most severe first. */
  readonly troubles: readonly FleetTrouble[];
}

/** The response of the route `agents?namespace=`. */
export interface AgentsAnswer extends Stamp {
  /**
   * A summary such as "48 agents and tools, 3 need you, 1 is waiting". Agents in the states `error` and `warning` count
   * as needing attention.
   */
  readonly sentence: string;
  /** Sorted by state with the worst first, then by namespace and name. Rows in the state `ok` list no troubles here. */
  readonly agents: readonly AgentRow[];
  /** One sentence for each thing that the operator cannot read. Rows or troubles may be missing as a result. */
  readonly gaps: readonly string[];
}

export interface Trust {
  readonly state: TrustState;
  readonly sentence: string;
  readonly remedy?: string | undefined;
  /** When the verdict expires. */
  readonly until?: string | undefined;
}

export interface Neighbour extends Tally {
  /**
   * A SPIFFE ID, OAuth client or host. It is empty for callers that did not prove an identity. `others` groups all
   * peers without a row of their own.
   */
  readonly peer: string;
  /** The agent that the peer is, if exactly one agent matches and the viewer may see it. */
  readonly agent?: AgentKey | undefined;
  /** Other names of the same peer. Their calls are included in the counts. */
  readonly aliases?: readonly string[];
  /** Present for a target that was called in the last five minutes. */
  readonly recent?: TargetStats;
}

export interface PodRow {
  readonly name: string;
  readonly state: SidecarState;
  readonly inForce: boolean;
  readonly since?: string | undefined;
  /** The settings that the pod could not apply, or the settings that take effect only in a new pod. */
  readonly settings: readonly string[];
  /** An explanation of the state. */
  readonly message: string;
  readonly silent: boolean;
  /** The problems that the sidecar itself reports. */
  readonly degraded: readonly string[];
}

export interface RefusalGroup {
  /** The agent whose sidecars refused the calls. */
  readonly agent: AgentKey;
  readonly direction: AuditLine['direction'];
  readonly reason: string;
  /** For inbound calls, the agent as NAMESPACE/NAME. For outbound calls, the host. */
  readonly target: string;
  /** For outbound calls, the agent behind the host, if exactly one agent matches and the viewer may see it. */
  readonly targetAgent?: AgentKey | undefined;
  /** The number of refusals since the sidecars began to count. */
  readonly count: number;
  /** When the last call of this group was refused or reported, if that is known. */
  readonly lastAt?: string | undefined;
  /** Whether `lastAt` is within the last five minutes. */
  readonly isRecent?: boolean;
  /** The five most frequent callers, named as in `Neighbour.peer`. For outbound calls, the agent itself. */
  readonly callers: readonly string[];
  readonly remedy?: string | undefined;
  /**
   * The newest refusal, if the operator still has it. `requestId` and `description` need permission on
   * `agentruntimes/activity`.
   */
  readonly newest?: { readonly time: string; readonly requestId?: string; readonly description?: string | undefined };
}

/**
 * The response of the route `agents/NAMESPACE/NAME`. All counts come from the agent's own sidecars, except for
 * `refusalsByOthers`.
 */
export interface AgentAnswer extends Stamp {
  readonly agent: AgentRow;
  readonly target: { readonly kind: string; readonly name: string };
  readonly trust: Trust;
  /** Text from the agent's card, as the agent wrote it. */
  readonly card?: {
    readonly name?: string | undefined;
    readonly description?: string | undefined;
    readonly version?: string | undefined;
    readonly url?: string | undefined;
  };
  /** The agent's OAuth client, which is also the audience of its callers' tokens. */
  readonly clientId?: string | undefined;
  readonly spiffeId?: string | undefined;
  /** Whether the viewer has permission on `agentruntimes/activity` in this namespace. */
  readonly hasDetails: boolean;
  /** `callers`, `callees` and `tools` are sorted with the most frequent first. */
  readonly callers: readonly Neighbour[];
  readonly callees: readonly Neighbour[];
  readonly tools: readonly (Tally & { readonly name: string })[];
  /** Sorted with the newest first. */
  readonly refusals: readonly RefusalGroup[];
  /**
   * The calls that other agents' sidecars refused. `outbound` groups are their calls to this agent, and `inbound`
   * groups are this agent's calls to them.
   */
  readonly refusalsByOthers?: readonly RefusalGroup[];
  /** Pods that lack the current settings come first. */
  readonly pods: readonly PodRow[];
  /**
   * The calls in each minute since the agent's first report, for at most 60 minutes. The last entry is the current
   * minute.
   */
  readonly minutes: readonly Tally[];
}

/** The response of the route `refusals?namespace=`. */
export interface RefusalsAnswer extends Stamp {
  /** The 200 newest groups. */
  readonly refusals: readonly RefusalGroup[];
  /** How many groups are left out. */
  readonly more: number;
  /** Whether the viewer has permission on `agentruntimes/activity` in every namespace in which it sees agents. */
  readonly hasDetails: boolean;
}

/**
 * One sidecar's decision on a request. The pod's token proves `agent` and `pod`, whereas `line` is whatever the pod
 * reported.
 */
export interface Hop {
  readonly agent: AgentKey;
  readonly pod: string;
  readonly line: AuditLine;
  readonly remedy?: string | undefined;
}

/**
 * The response of the route `requests/ID`, where ID is a request id, a trace id, or at least the first 8 characters of
 * either. It covers only refusals, because allowed calls are recorded only in the pods' logs. The route returns 404 if
 * it finds nothing.
 */
export interface RequestAnswer extends Stamp {
  /** The newest 100 decisions, in order of time. A prefix can match several requests. */
  readonly hops: readonly Hop[];
  /** Present if the install has a `traceUrl` and all hops belong to one trace. */
  readonly traceUrl?: string | undefined;
}

/** The response of the route `checks`, with the results of the checks that the operator runs for `rossoctl doctor`. */
export interface ChecksAnswer<Check = unknown> extends Stamp {
  readonly checks: readonly Check[];
}
