/** Enrols an agent that is already in the cluster, with only an AgentRuntime that names its workload. */

import { App, Chart } from 'cdk8s';
import { AgentRuntime } from 'rossoctl';
import { manifestsOf, streamOf } from 'rossoctl/stacks/tree';

const app = new App();
const chart = new Chart(app, 'agents', { namespace: 'team1', disableResourceNameHashes: true });

new AgentRuntime(chart, 'search', {
  // The workload stays managed by whoever created it: Helm, another team or kubectl.
  target: { apiVersion: 'apps/v1', kind: 'Deployment', name: 'search' },
  type: 'agent',
  skills: ['search'],
  // Audiences that callers' tokens may have. Not needed where the platform registers OAuth clients: the client id is one.
  identity: { allowedAudiences: ['search'] },
});

process.stdout.write(streamOf(manifestsOf(app)));
