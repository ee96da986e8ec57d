/** Builds the warning for a stray, which is an enrolled workload that no AgentRuntime names. */

import { labels } from '../api/names.ts';

/**
 * A stray stays enrolled because its AgentRuntime may still arrive, for example during a restore or after a reinstall.
 */
export function strayNote(namespace: string, { kind, name }: { readonly kind: string; readonly name: string }): string {
  const unenrol = `kubectl -n ${namespace} label ${kind.toLowerCase()} ${name} ${labels.type}-`;
  return `no AgentRuntime names ${kind} ${name}, so new pods wait until there is one; to run it without sidecars: ${unenrol}`;
}
