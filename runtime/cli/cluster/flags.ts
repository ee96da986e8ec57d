/** The flags that select a cluster. */

import type { Flag } from '../arguments.ts';

export const clusterFlags: readonly Flag[] = [
  { name: 'context', value: 'NAME', help: 'kubeconfig context to use (default: the current context)' },
  { name: 'kubeconfig', value: 'FILE', help: 'kubeconfig file (default: the files in KUBECONFIG, or ~/.kube/config)' },
];
