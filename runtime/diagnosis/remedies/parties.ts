/** Looks up the two sides of a call, and the route between them, for a remedy. */

import type { AgentRuntime } from '../../api/agent-runtime.ts';
import type { AgentKey } from '../../api/fleet.ts';
import type { Effective } from '../../config/layers.ts';
import type { RouteText } from '../../config/schema/routes.ts';
import { keyText } from '../../encoding/object-key.ts';
import { hostMatcher } from '../../sidecar/outbound/routes.ts';
import type { RemedyView } from './view.ts';

/** An agent's outgoing call to a host. */
export interface OwnCall {
  readonly caller: AgentRuntime;
  /** The host has been checked to be a valid host name, so it is safe in YAML and in a command. */
  readonly host: string;
  /** The agent behind the host. */
  readonly callee: AgentRuntime | undefined;
  /** The caller's configuration. */
  readonly effective: Effective;
  /** The route that applies today, which may be newer than the refusal. */
  readonly route: RouteText | undefined;
}

/** Returns undefined if the host is not a plain host name, or if the caller or its configuration is unknown. */
export function ownCall(agent: AgentKey, host: string, view: RemedyView): OwnCall | undefined {
  const caller = runtimeOf(agent, view);
  const effective = caller && view.configOf(caller);
  if (caller === undefined || effective === undefined || !/^[a-z0-9][a-z0-9.-]{0,252}$/.test(host)) return undefined;
  const callee = runtimeOf(view.agentAt(host, agent.namespace), view);
  // As in the sidecar, NAME.NAMESPACE without a route of its own counts as NAME.NAMESPACE.svc.
  const asService = callee !== undefined && host.split('.').length === 2 ? [`${host}.svc`] : [];
  return { caller, host, callee, effective, route: firstRoute(effective, [host, ...asService]) };
}

/** Returns the route of the first of these hosts that has one. */
export function firstRoute({ config }: Effective, hosts: readonly string[]): RouteText | undefined {
  return hosts.flatMap((host) => config.tokenExchange.routes.find((route) => hostMatcher(route.host)(host)) ?? [])[0];
}

export function runtimeOf(key: AgentKey | undefined, { runtimes }: RemedyView): AgentRuntime | undefined {
  return key && runtimes.find(({ metadata }) => metadata.namespace === key.namespace && metadata.name === key.name);
}

export function nameOf({ metadata }: AgentRuntime): string {
  return keyText(metadata);
}

/** The ID of the client that the operator has registered. */
export function clientOf({ status }: AgentRuntime): string | undefined {
  return status?.identity?.idpRegistered === true ? status.identity.clientId : undefined;
}

/** The audiences that the agent is known to accept, its own client first. */
export function audiencesOf(runtime: AgentRuntime, view: RemedyView): readonly string[] {
  const allowed = view.configOf(runtime)?.config.identity.allowedAudiences ?? runtime.spec.identity?.allowedAudiences;
  return [clientOf(runtime) ?? [], allowed ?? []].flat();
}

/** Formats a value as inline code in Markdown. Characters that could end the code span or start a link are replaced. */
export function code(value: string): string {
  return `\`${value.replaceAll(/[^ -~]|[`\]]/g, '?')}\``;
}
