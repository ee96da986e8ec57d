/**
 * Waits until the condition `Quarantined` shows that an agent's pods have confirmed a quarantine or a release, and
 * warns if no operator is running.
 */

import { type Condition, conditionOf } from '../../api/conditions.ts';
import { kinds } from '../../api/kinds.ts';
import { install } from '../../api/names.ts';
import { plainText } from '../../encoding/plain-text.ts';
import { sentenceOf } from '../../process/errors.ts';
import type { Terminal } from '../command.ts';
import { changePrinter, type PollInterval, polling, waitUntil } from '../wait.ts';
import type { QuarantineContext } from './list.ts';

/** The progress that one read of the condition shows. `isConfirmed` is undefined until the result is final. */
export interface PodsProgress {
  readonly isConfirmed?: boolean;
  readonly line: string;
  /** A known problem blocks the change, so waiting may not help. */
  readonly isBlocked?: boolean;
}

export interface AwaitPodsOptions {
  /** Interprets the condition. Returns undefined if it does not yet reflect this command's change. */
  readonly read: (condition: Condition | undefined) => PodsProgress | undefined;
  /** The agent's state while no operator acts, such as `the agent may still be open`. */
  readonly meanwhile: string;
  /** Lines that are printed once, when the change is blocked, takes long, or ends without confirmation. */
  readonly advice?: readonly string[];
}

const pollInterval: PollInterval = { firstMs: 200, maxMs: 200 };
/** A running operator and its sidecars normally confirm a change sooner than this. */
const slowAfterMs = 5_000;

/**
 * Prints each new progress line except the final confirmation. A failed read is retried, because the list has already
 * been changed.
 */
export async function awaitPods(
  context: QuarantineContext,
  terminal: Terminal,
  options: AwaitPodsOptions,
): Promise<PodsProgress> {
  const startMs = performance.now();
  const isLate = () => performance.now() - startMs >= slowAfterMs;
  const read = async (): Promise<PodsProgress> => {
    const progress = await readOnce(context, options, isLate());
    return { ...progress, line: plainText(progress.line) };
  };
  const printLine = changePrinter(terminal);
  const unprintedAdvice = [...(options.advice ?? [])];
  const report = ({ line }: PodsProgress, withAdvice: boolean): void => {
    printLine(line);
    if (withAdvice) for (const each of unprintedAdvice.splice(0)) terminal.err(each);
  };
  const last = await waitUntil({
    first: read(),
    next: polling(read, pollInterval),
    isDone: ({ isConfirmed }) => isConfirmed !== undefined,
    timeoutMs: context.waitMs,
    onWaiting: (progress) => report(progress, progress.isBlocked === true || isLate()),
  });
  if (last.isConfirmed !== true) report(last, true);
  return last;
}

async function readOnce(
  context: QuarantineContext,
  { read, meanwhile }: AwaitPodsOptions,
  isLate: boolean,
): Promise<PodsProgress> {
  const { client, namespace, name, operatorNamespace } = context;
  let progress: PodsProgress | undefined;
  try {
    const { status } = await client.get(kinds.agentRuntime, { namespace, name }, { retries: 0 });
    progress = read(conditionOf(status, 'Quarantined'));
  } catch (error) {
    return { line: `AgentRuntime ${namespace}/${name} cannot be read: ${sentenceOf(error)}`, isBlocked: true };
  }
  if (progress?.isConfirmed !== undefined) return progress;
  const next = 'The change takes effect once the operator is working. Check it with: rossoctl doctor';
  if (await isOperatorAbsent(context)) {
    return { line: `No operator is running in ${operatorNamespace}, so ${meanwhile}. ${next}`, isBlocked: true };
  }
  if (progress !== undefined) return progress;
  if (!isLate) return { line: `waiting for the operator in ${operatorNamespace}` };
  return { line: `The operator in ${operatorNamespace} has not answered, so ${meanwhile}. ${next}` };
}

/**
 * Returns false if the user may not read the Lease or the Deployment. A wrong local clock can cause only a wrong
 * message, because the command keeps waiting.
 */
async function isOperatorAbsent({ client, operatorNamespace: namespace }: QuarantineContext): Promise<boolean> {
  const unseen = () => undefined;
  const [lease, deployment] = await Promise.all([
    client.get(kinds.lease, { namespace, name: install.lease }, { retries: 0 }).catch(unseen),
    client.get(kinds.deployment, { namespace, name: install.deployment }, { retries: 0 }).catch(unseen),
  ]);
  if (deployment?.spec.replicas === 0) return true;
  // An operator without leader election has no Lease.
  if (lease === undefined) return deployment !== undefined && (deployment.status?.readyReplicas ?? 0) === 0;
  const { holderIdentity = '', renewTime = '', leaseDurationSeconds = 0 } = lease.spec ?? {};
  return holderIdentity === '' || Date.now() - Date.parse(renewTime) > leaseDurationSeconds * 1000;
}
