/** Defines the namespace team3, in which the demo's agent `assistant` calls the tool `tickets`. */

import { App, Chart } from 'cdk8s';
import { Agent, AgentNamespace, Tool } from '../../constructs/index.ts';
import { assistant, tickets } from './programs.ts';

export const namespace = 'team3';
/**
 * The IDs of the OAuth clients that the operator registers, named after the ServiceAccounts. Tokens have them as their
 * audience.
 */
export const agentId = `system:serviceaccount:${namespace}:assistant`;
export const toolId = `system:serviceaccount:${namespace}:tickets`;

/** Each has its own user ID, as in `examples/agents.ts`. */
export const users = { assistant: 1003, tickets: 1004 } as const;

/** Returns the manifests of the namespace, the agent and the tool. `image` must contain Node. */
export function workloads(image: string): readonly unknown[] {
  const app = new App();
  const chart = new Chart(app, 'team3', { disableResourceNameHashes: true });
  const routes = [{ host: 'tickets.team3.svc', audience: toolId }];
  new AgentNamespace(chart, 'namespace', {
    name: namespace,
    defaults: { trace: { endpoint: 'traces.team3:4317' }, tokenExchange: { routes } },
  });
  const common = {
    namespace,
    image,
    replicas: 1,
    enableServiceLinks: false,
    protocols: [],
    healthPath: '/healthz',
    resources: { requests: { cpu: '10m', memory: '32Mi' }, limits: { memory: '128Mi' } },
  };
  new Agent(chart, 'assistant', { ...common, user: users.assistant, command: ['/usr/bin/node', '-e', assistant] });
  new Tool(chart, 'tickets', {
    ...common,
    user: users.tickets,
    command: ['/usr/bin/node', '-e', tickets],
    // Allow no callers at first, so that the demo can show the refusal. By default the tool's own namespace may call
    // it.
    runtime: { identity: { callers: [] } },
  });
  return chart.toJson() as readonly unknown[];
}
