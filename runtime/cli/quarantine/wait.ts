/** Waits for what the operator reports of an agent's pods in the condition `Quarantined`, and says so if no operator is at work. */

import { type Condition, conditionOf } from '../../api/conditions.ts';
import { kinds } from '../../api/kinds.ts';
import { install } from '../../api/names.ts';
import { plainText } from '../../encoding/plain-text.ts';
import { sentenceOf } from '../../process/errors.ts';
import type { Terminal } from '../command.ts';
import { changePrinter, type PollInterval, polling, waitUntil } from '../wait.ts';
import type { Found } from './list.ts';

/** `isConfirmed` is undefined while more may come. */
export interface Reading {
  readonly isConfirmed?: boolean;
  readonly line: string;
  /** Something is known to be in the way, so waiting may not help. */
  readonly isHindered?: boolean;
}

export interface Waiting {
  /** Undefined for a condition that is not yet about the command's change. */
  readonly read: (condition: Condition | undefined) => Reading | undefined;
  /** What holds without an operator, such as `the agent is still open`. */
  readonly meanwhile: string;
  /** Printed once: when something is in the way, when the pods take long, or when the wait ends without their confirmation. */
  readonly advice?: readonly string[];
}

const pollInterval: PollInterval = { firstMs: 200, maxMs: 200 };
/** An operator at work answers sooner, and so do its pods. */
const patienceMs = 5_000;

/** Prints each new line but the confirming one. A failed read is tried again: the list has been changed already. */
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

/** False if that cannot be seen. A wrong clock on this machine can only cause a wrong line: the command goes on waiting. */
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
