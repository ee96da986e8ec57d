/**
 * Queries the two sources of `rossoctl why`, the operator and the sidecars' logs, and warns on standard error if one is
 * unavailable.
 */

import { createInterface } from 'node:readline';
import { Readable } from 'node:stream';
import type { Pod } from '../../api/kubernetes.ts';
import { containers } from '../../api/names.ts';
import { containerOf } from '../../config/injection/components.ts';
import { plainText } from '../../encoding/plain-text.ts';
import { ApiError } from '../../engine/errors.ts';
import { sentenceOf } from '../../process/errors.ts';
import { openFleet } from '../fleet/client.ts';
import { withProgress } from '../progress.ts';
import type { WhyContext } from './context.ts';
import { type Step, stepsOf } from './steps.ts';

/** Up to this many pods, the logs of all pods are read even when the operator has responded. */
export const maxPodsForFullSearch = 32;

/** Returns `unknown` if the operator reports "not found", and `unasked` if the request failed. */
export async function askOperator<T extends object>(
  context: WhyContext,
  route: string,
): Promise<T | 'unknown' | 'unasked'> {
  const asked = openFleet(context.api, context).then((fleet) => fleet.json<T>(route));
  const answer = await withProgress(context.terminal, 'asking the operator', asked).catch((error: unknown) => ({
    error: 'unavailable',
    message: sentenceOf(error),
  }));
  if ('value' in answer) return answer.value;
  if (answer.error === 'not-found') return 'unknown';
  context.terminal.err(`warning: only logs are read, because ${plainText(answer.message.split('\n')[0] ?? '', 500)}`);
  return 'unasked';
}

const maxConcurrentReads = 16;

export interface Search {
  readonly steps: readonly Step[];
  /** How many pods' logs were read. */
  readonly read: number;
  readonly failed: number;
}

/** Reads the pods' logs and parses the lines that `isWanted` accepts. Pods whose proxy has not started are skipped. */
export async function searchLogs(
  context: WhyContext,
  pods: readonly Pod[],
  isWanted: (line: string) => boolean,
): Promise<Search> {
  const waiting = pods.filter((pod) => logsOf(pod).length > 0);
  const total = waiting.length;
  const found: (readonly Step[])[] = [];
  const failures: string[] = [];
  const work = async (): Promise<void> => {
    for (let pod = waiting.pop(); pod !== undefined; pod = waiting.pop()) {
      const { namespace = '', name = '' } = pod.metadata;
      try {
        const lines = await readLog(context, pod, isWanted);
        found.push(stepsOf(lines, { namespace, pod: name, agent: `${namespace}/${workloadOf(pod) ?? name}` }));
      } catch (error) {
        failures.push(`${namespace}/${name}: ${sentenceOf(error)}`);
      }
    }
  };
  const doing = () => `reading logs: ${found.length + failures.length} of ${total} pods`;
  await withProgress(context.terminal, doing, Promise.all(Array.from({ length: maxConcurrentReads }, work)));
  if (failures.length > 0) {
    const first = plainText(failures.sort()[0] ?? '', 500);
    context.terminal.err(`warning: ${failures.length} of ${total} logs could not be read, such as that of ${first}`);
  }
  return { steps: found.flat(), read: found.length, failed: failures.length };
}

function logsOf({ status }: Pod): readonly ('previous' | 'current')[] {
  const all = [...(status?.initContainerStatuses ?? []), ...(status?.containerStatuses ?? [])];
  const proxy = all.find(({ name }) => name === containers.envoyProxy);
  if (proxy === undefined) return [];
  const current = proxy.state?.waiting === undefined ? (['current'] as const) : [];
  return proxy.lastState?.terminated === undefined ? current : ['previous', ...current];
}

function workloadOf(pod: Pod): string | undefined {
  return containerOf(pod, containers.envoyProxy)?.env?.find(({ name }) => name === 'WORKLOAD_NAME')?.value;
}

/** This timeout keeps a stalled node from blocking the search. */
const logDeadlineMs = 60_000;

async function readLog({ api, sinceMs }: WhyContext, pod: Pod, isWanted: (line: string) => boolean): Promise<string[]> {
  const path = `/api/v1/namespaces/${pod.metadata.namespace}/pods/${pod.metadata.name}/log`;
  const query = { container: containers.envoyProxy, sinceSeconds: String(Math.ceil(sinceMs / 1000)) };
  const lines: string[] = [];
  for (const log of logsOf(pod)) {
    const previous = String(log === 'previous');
    const signal = AbortSignal.timeout(logDeadlineMs);
    try {
      const body = await api.transport.stream({
        method: 'GET',
        path,
        query: { ...query, previous },
        signal,
        retries: 1,
      });
      for await (const line of createInterface(Readable.from(body))) if (isWanted(line)) lines.push(line);
    } catch (error) {
      // The kubelet may have removed the previous container.
      if (!(log === 'previous' && error instanceof ApiError && error.status === 400)) throw error;
    }
  }
  return lines;
}
