/** `rossoctl why ID`: finds the decisions about one request or trace. */

import type { RequestAnswer } from '../../api/fleet.ts';
import { liveReader } from '../../engine/client/client.ts';
import { enrolledPods } from '../../workload/watches.ts';
import { CliError } from '../cli-error.ts';
import { unreadable } from '../cluster/connection.ts';
import { withProgress } from '../progress.ts';
import { type Asking, askOperator, type Search, searchLogs } from './sources.ts';
import { merged, type Step } from './steps.ts';

export interface Request {
  readonly steps: readonly Step[];
  readonly traceUrl?: string | undefined;
  /** How many pods' logs were read. */
  readonly read: number;
}

/** With more pods, the operator's answer is given at once. */
const fewPods = 32;

/** Throws `CliError` if neither the operator nor a log can be read. */
export async function findRequest(asking: Asking, id: string, wantsLogs: boolean): Promise<Request> {
  const answer = await askOperator<RequestAnswer>(asking, `requests/${encodeURIComponent(id)}`);
  const { hops = [], traceUrl } = typeof answer === 'string' ? {} : answer;
  const reported = hops.map(({ agent: { namespace }, pod, line, remedy }) => ({ namespace, pod, line, remedy }));
  const { steps, read } = await fromLogs(asking, id, wantsLogs || hops.length === 0).catch((error: unknown) => {
    const failure = unreadable(error, asking.namespace);
    if (answer === 'unasked' || !(failure instanceof CliError)) throw failure;
    asking.terminal.err(`warning: only the operator's refusals are known, because ${failure.message}`);
    return { steps: [], read: 0 };
  });
  if (answer === 'unasked' && read === 0)
    throw new CliError('neither the operator nor the log of any sidecar can be read');
  return { steps: merged(steps, reported), traceUrl, read };
}

async function fromLogs(asking: Asking, id: string, isNeeded: boolean): Promise<Search> {
  const { api, namespace, terminal } = asking;
  const listing = liveReader(api.client).list(enrolledPods.kind, { namespace, labels: enrolledPods.labels });
  const pods = await withProgress(terminal, 'listing pods', listing);
  if (!isNeeded && pods.length > fewPods) {
    terminal.err(
      `These are the refusals that the operator knows. For the calls that led to them, add --logs (${pods.length} pods).`,
    );
    return { steps: [], read: 0 };
  }
  const { steps, read } = await searchLogs(asking, pods, (line) => line.includes(id));
  return { steps: steps.filter(({ line }) => [line.requestId, line.traceId].some((own) => own?.startsWith(id))), read };
}
