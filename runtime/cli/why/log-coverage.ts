/** Finds how far back the sidecars' logs go. The kubelet rotates a log, by default at 10 MiB, and serves only the newest file. */

import { text } from 'node:stream/consumers';
import type { Pod } from '../../api/kubernetes.ts';
import { containers } from '../../api/names.ts';
import { kubeTime } from '../../encoding/time.ts';
import { withProgress } from '../progress.ts';
import type { WhyContext } from './context.ts';

export interface LogCoverage {
  /** When the oldest log begins. Undefined if a longer `--since` could find more. */
  readonly oldest: string | undefined;
  /** A message that names the logs which were rotated during the requested period, if any are known. */
  readonly rotation: string | undefined;
}

const maxConcurrentReads = 16;
const deadlineMs = 10_000;
/** The sidecar writes its first line within this time. A log that begins later has been rotated. */
const firstLineMs = 120_000;

export async function logCoverage(context: WhyContext, pods: readonly Pod[]): Promise<LogCoverage> {
  const fromMs = Date.now() - context.sinceMs;
  const begins = await withProgress(context.terminal, 'looking how far back the logs go', beginsOf(context, pods));
  // If a container has restarted, its previous log is older than the one that was examined.
  const hasOlder =
    begins.length === 0 ||
    begins.some(({ pod, beginMs = 0 }) => beginMs <= fromMs || proxyOf(pod)?.lastState?.terminated);
  const oldestMs = Math.min(...begins.map(({ beginMs = 0 }) => beginMs));
  const [latest, ...more] = begins
    .flatMap(({ pod, beginMs = 0 }) => (beginMs > Math.max(fromMs, startOf(pod) + firstLineMs) ? { pod, beginMs } : []))
    .sort((a, b) => b.beginMs - a.beginMs);
  const { namespace, name } = latest?.pod.metadata ?? {};
  const others = more.length === 0 ? '' : `, and ${more.length} more logs begin late too`;
  return {
    oldest: hasOlder ? undefined : kubeTime(new Date(oldestMs)),
    rotation:
      latest &&
      `The log of pod ${namespace}/${name} goes back only to ${kubeTime(new Date(latest.beginMs))}, because the kubelet has rotated it${others}. Only your log store has the earlier calls.`,
  };
}

async function beginsOf(context: WhyContext, pods: readonly Pod[]) {
  const started = pods.filter((pod) => proxyOf(pod) !== undefined);
  const begins: { readonly pod: Pod; readonly beginMs: number | undefined }[] = [];
  for (let at = 0; at < started.length; at += maxConcurrentReads) {
    const batch = started.slice(at, at + maxConcurrentReads);
    begins.push(...(await Promise.all(batch.map(async (pod) => ({ pod, beginMs: await beginOf(context, pod) })))));
  }
  return begins;
}

/**
 * Returns the time of the log's first line. An empty log has just been rotated, so it begins now. Returns undefined if
 * the log cannot be read, which the search has already reported.
 */
async function beginOf({ api }: WhyContext, { metadata }: Pod): Promise<number | undefined> {
  const path = `/api/v1/namespaces/${metadata.namespace}/pods/${metadata.name}/log`;
  const query = { container: containers.envoyProxy, timestamps: 'true', limitBytes: '64' };
  const head = await api.transport
    .stream({ method: 'GET', path, query, signal: AbortSignal.timeout(deadlineMs), retries: 1 })
    .then(text)
    .catch(() => undefined);
  return head === '' ? Date.now() : Date.parse(/^\d{4}-\S+/.exec(head ?? '')?.[0] ?? '') || undefined;
}

function proxyOf({ status }: Pod) {
  const all = [...(status?.initContainerStatuses ?? []), ...(status?.containerStatuses ?? [])];
  return all.find(({ name }) => name === containers.envoyProxy);
}

function startOf(pod: Pod): number {
  return Date.parse(proxyOf(pod)?.state?.running?.startedAt ?? '') || Infinity;
}
