/** Prints the AgentRuntimes of a namespace and their conditions, using the official Kubernetes client. */

import { CustomObjectsApi, KubeConfig } from '@kubernetes/client-node';
import type { AgentRuntime } from 'rossoctl/api';

const config = new KubeConfig();
config.loadFromDefault();

const list: { readonly items: readonly AgentRuntime[] } = await config
  .makeApiClient(CustomObjectsApi)
  .listNamespacedCustomObject({
    group: 'agent.rossoctl.dev',
    version: 'v1alpha1',
    plural: 'agentruntimes',
    namespace: process.argv[2] ?? 'default',
  });

for (const { metadata, spec, status } of list.items) {
  console.log(`${metadata.name} (${spec.targetRef.kind} ${spec.targetRef.name}): ${status?.phase ?? 'no status yet'}`);
  for (const condition of status?.conditions ?? []) {
    console.log(`  ${condition.type}=${condition.status} ${condition.reason}`);
  }
}
