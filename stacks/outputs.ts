/** Builds the outputs of a stack, which users see after `pulumi up` and which other stacks can read. */

import type { App } from 'cdk8s';
import { Agent, Tool } from '../constructs/index.ts';
import type { PlatformFacts } from './platform-facts.ts';

/** How to call an agent or a tool. */
export interface WorkloadOutputs {
  /** Its URL inside the cluster. */
  readonly url: string;
  /**
   * The audience that a caller's token needs. Absent if the platform's stack is too old to export the form of client
   * IDs.
   */
  readonly clientId?: string;
}

export interface StackOutputs {
  /** Only in a platform's stack. The teams' stacks read it. */
  readonly platform?: PlatformFacts;
  readonly issuer?: string;
  readonly tokenUrl?: string;
  readonly agents?: Readonly<Record<string, WorkloadOutputs>>;
  readonly tools?: Readonly<Record<string, WorkloadOutputs>>;
}

/** `isOwn` says whether this stack deploys `platform` itself, or only runs agents on it. */
export function outputsOf(app: App, platform: PlatformFacts, isOwn: boolean): StackOutputs {
  const { issuer, tokenUrl, clientAuth } = platform;
  const constructs = app.node.findAll();
  const section = (workloads: readonly (Agent | Tool)[]): Readonly<Record<string, WorkloadOutputs>> =>
    Object.fromEntries(
      workloads.map((each) => [each.name, { url: each.url, ...(clientAuth && { clientId: each.clientId }) }]),
    );
  const agents = constructs.filter((each) => each instanceof Agent);
  const tools = constructs.filter((each) => each instanceof Tool);
  return {
    ...(isOwn && { platform }),
    ...(issuer && { issuer }),
    ...(tokenUrl && { tokenUrl }),
    ...(agents.length > 0 && { agents: section(agents) }),
    ...(tools.length > 0 && { tools: section(tools) }),
  };
}
