/** The example that opens docs/constructs.md. Its test type-checks it, synthesizes it and compares it with the page. */

import type { Chart } from 'cdk8s';
import { Agent, AgentPlatform } from '../../constructs/index.ts';

export function shortExample(chart: Chart): void {
  new AgentPlatform(chart, 'rossoctl', { images: { registry: 'registry.example/team' }, keycloak: true });
  new Agent(chart, 'weather', {
    namespace: 'team1',
    image: 'registry.example/weather:1',
    port: 8080,
    runtime: { identity: { allowedAudiences: ['weather'] } },
  });
}
