/** What is said about a workload that is enrolled, and that no AgentRuntime names. */

import { labels } from '../api/names.ts';

/** Its protection stays, because the AgentRuntime may still be on its way, as in a restore or after a reinstall. */
export function strayNote(namespace: string, { kind, name }: { readonly kind: string; readonly name: string }): string {
  const unenrol = `kubectl -n ${namespace} label ${kind.toLowerCase()} ${name} ${labels.type}-`;
  return `no AgentRuntime names ${kind} ${name}, so new pods wait until there is one; to run it without sidecars: ${unenrol}`;
}
