/** Defines two agents in the namespaces of two teams. The demo uses them to show enrolment and card verification. */

import { App, Chart } from 'cdk8s';
import { Agent, AgentNamespace } from '../constructs/index.ts';

/** The image that both agents run. */
export interface AgentImages {
  readonly agent: string;
}

/** Each agent has its own user ID, which keeps its files private and lets the demo's SPIRE tell agents apart. */
export const users = { weather: 1001, billing: 1002 } as const;

/**
 * `team1/weather` uses the platform's settings. `team2` overrides the trace endpoint in its namespace defaults, so a platform-wide
 * change of that setting does not affect `team2/billing`.
 */
export function agentsApp({ agent }: AgentImages): App {
  const app = new App();
  const teams = new Chart(app, 'teams', { disableResourceNameHashes: true });
  new AgentNamespace(teams, 'team2', {
    name: 'team2',
    defaults: { trace: { endpoint: 'traces.team2:4317' } },
  });
  const agents = new Chart(app, 'agents', { disableResourceNameHashes: true });
  new Agent(agents, 'weather', {
    name: 'weather',
    namespace: 'team1',
    image: agent,
    port: 8080,
    user: users.weather,
    enableServiceLinks: false,
    replicas: 1,
    healthPath: '/.well-known/agent-card.json',
    resources: { requests: { cpu: '10m', memory: '16Mi' }, limits: { memory: '64Mi' } },
    runtime: { skills: ['forecast'] },
    card: { syncPeriod: '5s', identityBinding: { scope: 'workload' } },
  });
  new Agent(agents, 'billing', {
    name: 'billing',
    namespace: 'team2',
    image: agent,
    port: 8080,
    user: users.billing,
    enableServiceLinks: false,
    replicas: 1,
    healthPath: '/.well-known/agent-card.json',
    resources: { requests: { cpu: '10m', memory: '16Mi' }, limits: { memory: '64Mi' } },
  });
  return app;
}
