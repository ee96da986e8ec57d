/** Prints the YAML of the agent `recipes`, the tool `pantry`, and the route between them: `node with-tool.ts`. */

import { App, Chart } from 'cdk8s';
import { Agent, AgentNamespace, Tool } from 'rossoctl';
import { manifestsOf, streamOf } from 'rossoctl/stacks/tree';

const app = new App();
const chart = new Chart(app, 'kitchen', { namespace: 'kitchen', disableResourceNameHashes: true });

const routes = [{ host: 'pantry.kitchen.svc', audience: 'system:serviceaccount:kitchen:pantry' }];
new AgentNamespace(chart, 'namespace', { name: 'kitchen', defaults: { tokenExchange: { routes } } });

const pantry = new Tool(chart, 'pantry', { image: 'lab.local/pantry:1', user: 1101, enableServiceLinks: false });
new Agent(chart, 'recipes', {
  image: 'lab.local/recipes:3',
  healthPath: '/.well-known/agent-card.json',
  user: 1100,
  enableServiceLinks: false,
  env: { TOOL_URL: pantry.url },
});

process.stdout.write(streamOf(manifestsOf(app)));
