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
import type { Found } from './list.ts';

/** The progress that one read of the condition shows. `isConfirmed` is undefined until the result is final. */
export interface Reading {
  readonly isConfirmed?: boolean;
  readonly line: string;
  /** A known problem blocks the change, so waiting may not help. */
  readonly isHindered?: boolean;
}

export interface Waiting {
  /** Interprets the condition. Returns undefined if it does not yet reflect this command's change. */
  readonly read: (condition: Condition | undefined) => Reading | undefined;
  /** The agent's state while no operator acts, such as `the agent may still be open`. */
  readonly meanwhile: string;
  /** Lines that are printed once, when the change is blocked, takes long, or ends without confirmation. */
  readonly advice?: readonly string[];
}

const pollInterval: PollInterval = { firstMs: 200, maxMs: 200 };
/** A running operator and its sidecars normally confirm a change sooner than this. */
const patienceMs = 5_000;

/**
 * Prints each new progress line except the final confirmation. A failed read is retried, because the list has already
 * been changed.
 */
export async function awaitPods(found: Found, terminal: Terminal, waiting: Waiting): Promise<Reading> {
  const startMs = performance.now();
  const isLate = () => performance.now() - startMs >= patienceMs;
  const read = async (): Promise<Reading> => {
    const reading = await readOnce(found, waiting, isLate());
    return { ...reading, line: plainText(reading.line) };
  };
  const printLine = changePrinter(terminal);
  const unprintedAdvice = [...(waiting.advice ?? [])];
  const report = ({ line }: Reading, withAdvice: boolean): void => {
    printLine(line);
    if (withAdvice) for (const each of unprintedAdvice.splice(0)) terminal.err(each);
  };
  const last = await waitUntil({
    first: read(),
    next: polling(read, pollInterval),
    isDone: ({ isConfirmed }) => isConfirmed !== undefined,
    timeoutMs: found.waitMs,
    onWaiting: (reading) => report(reading, reading.isHindered === true || isLate()),
  });
  if (last.isConfirmed !== true) report(last, true);
  return last;
}

async function readOnce(found: Found, { read, meanwhile }: Waiting, isLate: boolean): Promise<Reading> {
  const { client, namespace, name, operatorNamespace } = found;
  let reading: Reading | undefined;
  try {
    const { status } = await client.get(kinds.agentRuntime, { namespace, name }, { retries: 0 });
    reading = read(conditionOf(status, 'Quarantined'));
  } catch (error) {
    return { line: `AgentRuntime ${namespace}/${name} cannot be read: ${sentenceOf(error)}`, isHindered: true };
  }
  if (reading?.isConfirmed !== undefined) return reading;
  const next = 'The change takes effect when the operator is at work; rossoctl doctor says what it lacks.';
  if (await isOperatorAbsent(found)) {
    return { line: `No operator is at work in ${operatorNamespace}, so ${meanwhile}. ${next}`, isHindered: true };
  }
  if (reading !== undefined) return reading;
  if (!isLate) return { line: `waiting for the operator in ${operatorNamespace}` };
  return { line: `The operator in ${operatorNamespace} has not answered, so ${meanwhile}. ${next}` };
}

/**
 * Returns false if the user may not read the Lease or the Deployment. A wrong local clock can cause only a wrong
 * message, because the command keeps waiting.
 */
async function isOperatorAbsent({ client, operatorNamespace: namespace }: Found): Promise<boolean> {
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
