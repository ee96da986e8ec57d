/** Waits for what the operator reports of an agent's pods in the condition `Quarantined`. */

import { setTimeout as sleep } from 'node:timers/promises';
import { type Condition, conditionOf } from '../../api/conditions.ts';
import { kinds } from '../../api/kinds.ts';
import { plainText } from '../../encoding/plain-text.ts';
import { sentenceOf } from '../../process/errors.ts';
import type { Terminal } from '../command.ts';
import type { Found } from './list.ts';

/** `isConfirmed` is undefined while more may come. */
export interface Reading {
  readonly isConfirmed?: boolean;
  readonly line: string;
}

const pollMs = 200;

/** Prints each new line but the confirming one. A failed read is tried again: the list has been changed already. */
export async function awaitPods(
  { client, namespace, name, waitMs }: Found,
  terminal: Terminal,
  read: (condition: Condition | undefined) => Reading,
): Promise<Reading> {
  const endMs = performance.now() + waitMs;
  for (let shown = ''; ; await sleep(pollMs)) {
    const reading = await client.get(kinds.agentRuntime, { namespace, name }).then(
      ({ status }) => read(conditionOf(status, 'Quarantined')),
      (error: unknown): Reading => ({ line: `AgentRuntime ${namespace}/${name} cannot be read: ${sentenceOf(error)}` }),
    );
    const line = plainText(reading.line);
    if (reading.isConfirmed !== true && line !== shown) terminal.err(line);
    shown = line;
    if (reading.isConfirmed !== undefined || performance.now() >= endMs) return { ...reading, line };
  }
}

/** For a condition that is not yet about the command's change. */
export function unanswered({ operatorNamespace }: Found): Reading {
  return { line: `waiting for the operator in ${operatorNamespace}` };
}
