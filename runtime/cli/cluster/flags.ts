/** The flags that select a cluster. */

import type { Flag } from '../arguments.ts';

export const clusterFlags: readonly Flag[] = [
  { name: 'context', value: 'NAME', help: 'context of the kubeconfig (default: its current one)' },
  { name: 'kubeconfig', value: 'FILE', help: 'default: the files of KUBECONFIG, merged, else ~/.kube/config' },
];
