/** Handles `rossoctl why ID`: finds the sidecars' decisions about one request or trace. */

import type { RequestAnswer } from '../../api/fleet.ts';
import type { Pod } from '../../api/kubernetes.ts';
import { hasId, mayHaveId } from '../../api/request-id.ts';
import { dependsOnCluster } from '../../diagnosis/remedies/remedy.ts';
import { liveReader } from '../../engine/client/client.ts';
import { enrolledPods } from '../../workload/watches.ts';
import { CliError } from '../cli-error.ts';
import { asCliError, ifForbidden } from '../cluster/connection.ts';
import { withProgress } from '../progress.ts';
import { bestRemedy, keyOf, readCluster } from './cluster.ts';
import type { WhyContext } from './context.ts';
import { askOperator, maxPodsForFullSearch, searchLogs } from './sources.ts';
import { merged, runtimeOfStep, type Step } from './steps.ts';

export interface RequestHistory {
  readonly steps: readonly Step[];
  readonly traceUrl?: string | undefined;
  /** How many pods' logs were read. */
  readonly read: number;
  /** The pods that were searched. */
  readonly pods: readonly Pod[];
}

/** Throws `CliError` if neither the operator nor a log can be read. */
export async function findRequest(context: WhyContext, id: string): Promise<RequestHistory> {
  const answer = await askOperator<RequestAnswer>(context, `requests/${encodeURIComponent(id)}`);
  const { hops = [], traceUrl } = typeof answer === 'string' ? {} : answer;
  const reported = hops.map(({ agent: { namespace }, pod, line, remedy }) => ({ namespace, pod, line, remedy }));
  const { steps, read, pods } = await fromLogs(context, id, context.wantsLogs || hops.length === 0).catch(
    (error: unknown) => {
      const failure = asCliError(error, context.namespace);
      if (answer === 'unasked' || !(failure instanceof CliError)) throw failure;
      context.terminal.err(`warning: only the operator's refusals are known, because ${failure.message}`);
      return { steps: [], read: 0, pods: [] };
    },
  );
  if (answer === 'unasked' && read === 0)
    throw new CliError('neither the operator nor the log of any sidecar can be read');
  return { steps: await withRemedies(context, merged(steps, reported), reported), traceUrl, read, pods };
}

/** Replaces general remedies with ones that use the cluster's own names, if the user may read the cluster. */
async function withRemedies(
  context: WhyContext,
  steps: readonly Step[],
  reported: readonly Step[],
): Promise<readonly Step[]> {
  const isImprovable = ({ line }: Step): boolean => line.decision === 'refuse' && dependsOnCluster(line.reason);
  const first = steps.find(isImprovable);
  if (first === undefined) return steps;
  const cluster = await readCluster(context, first.namespace).catch(ifForbidden(undefined));
  return steps.map((step) => {
    if (!isImprovable(step)) return step;
    const { remedy } =
      reported.find(
        ({ pod, line }) => pod === step.pod && line.reason === step.line.reason && line.target === step.line.target,
      ) ?? step;
    const runtime = cluster && runtimeOfStep(step, cluster);
    if (cluster === undefined || runtime === undefined) return { ...step, remedy };
    return { ...step, remedy: bestRemedy({ ...step.line, agent: keyOf(runtime) }, cluster, remedy) };
  });
}

async function fromLogs(context: WhyContext, id: string, isNeeded: boolean): Promise<Omit<RequestHistory, 'traceUrl'>> {
  const { api, namespace, terminal } = context;
  const listing = liveReader(api.client).list(enrolledPods.kind, { namespace, labels: enrolledPods.labels });
  const pods = await withProgress(terminal, 'listing pods', listing);
  if (!isNeeded && pods.length > maxPodsForFullSearch) {
    terminal.err(
      `These are the refusals that the operator knows. For the calls that led to them, add --logs (${pods.length} pods).`,
    );
    return { steps: [], read: 0, pods: [] };
  }
  const { steps, read } = await searchLogs(context, pods, (line) => mayHaveId(line, id));
  return { steps: steps.filter(({ line }) => hasId(line, id)), read, pods };
}
