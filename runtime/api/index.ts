/** The package's export `rossoctl/api`: the types of our custom resources, for programs that read them from a cluster. */

export type { AgentCard, AgentCardSpec, AgentCardStatus } from './agent-card.ts';
export type { AgentRuntime, AgentRuntimeSpec, AgentRuntimeStatus } from './agent-runtime.ts';
export type { Condition } from './conditions.ts';
