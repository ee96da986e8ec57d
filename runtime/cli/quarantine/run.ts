/**
 * `rossoctl quarantine`: puts an agent on the quarantine list and waits until its pods confirm that they refuse all
 * calls.
 */

import { isAboutQuarantine } from '../../api/frozen-messages.ts';
import { type QuarantineEntry, quarantineKey, quarantineText } from '../../api/quarantine.ts';
import type { TargetRef } from '../../api/target-ref.ts';
import { suggestion } from '../../config/suggest.ts';
import { keyText } from '../../encoding/object-key.ts';
import { plainText } from '../../encoding/plain-text.ts';
import { type Arguments, required } from '../arguments.ts';
import { CliError, exitCodes } from '../cli-error.ts';
import type { Terminal } from '../command.ts';
import { patchList, type QuarantineContext, withQuarantineList } from './list.ts';
import { stopAdvice } from './stop-advice.ts';
import { awaitPods } from './wait.ts';

/** The operator truncates long reasons. This limit leaves room for the timestamp that is appended. */
const maxReasonLength = 250;

export async function run(given: Arguments, terminal: Terminal): Promise<number> {
  const reasonText = plainText(required(given, 'reason', 'why the agent is closed'), maxReasonLength);
  if (reasonText === '') throw new CliError('--reason is empty; say why the agent is closed');
  return await withQuarantineList(
    given,
    terminal,
    (context) => quarantineAgent(context, reasonText, terminal),
    (namespace, target) => `The agent is not known to be closed. ${stopAdvice(namespace, target).join(' ')}`,
  );
}

async function quarantineAgent(context: QuarantineContext, reasonText: string, terminal: Terminal): Promise<number> {
  const agent = keyText(context);
  const target = targetOf(context);
  const { reason } = await putOnList(context, target, reasonText);
  terminal.err(`${agent} is on the quarantine list`);
  const { isConfirmed, line } = await awaitPods(context, terminal, {
    meanwhile: 'the agent may still be open',
    advice: stopAdvice(context.namespace, target),
    read: (condition) => {
      if (condition === undefined || !isAboutQuarantine(condition, reason)) return undefined;
      const isFinal = condition.status === 'True' || condition.reason === 'NotCaptured';
      const isBlocked = condition.reason === 'PodsSilent';
      return { line: condition.message, isBlocked, ...(isFinal && { isConfirmed: condition.status === 'True' }) };
    },
  });
  if (isConfirmed !== true) {
    terminal.err(
      `${agent} is not known to be closed. It stays on the list; run the command again to check its progress`,
    );
    return exitCodes.denied;
  }
  terminal.out(`${agent} is closed. ${line}\n`);
  terminal.err(
    'not closed: probes, UDP, calls inside the pod, a container with NET_ADMIN, and tokens that others hold',
  );
  return exitCodes.ok;
}

function targetOf({ namespace, name, runtimes }: QuarantineContext): TargetRef {
  const target = runtimes.find(({ metadata }) => metadata.name === name)?.spec.targetRef;
  if (target !== undefined) return target;
  const similar = suggestion(
    name,
    runtimes.flatMap(({ metadata }) => metadata.name ?? []),
  );
  throw new CliError(
    `namespace ${namespace} has no AgentRuntime ${name}${similar ? `; did you mean ${similar}?` : ''}`,
  );
}

/** Repeating the same command leaves the entry unchanged, so that no pod is updated or replaced twice. */
async function putOnList(context: QuarantineContext, target: TargetRef, reasonText: string): Promise<QuarantineEntry> {
  const { namespace, name, entries } = context;
  const key = quarantineKey(namespace, name);
  const own = (all: readonly QuarantineEntry[]) => all.find((entry) => entry.key === key);
  const known = own(entries);
  if (known?.reason.startsWith(`${reasonText} (since `) && known.workload === `${target.kind}/${target.name}`)
    return known;
  const stored = own(await patchList(context, { [key]: quarantineText(reasonText, target, new Date()) }));
  if (stored === undefined)
    throw new CliError(`the API server did not store the key ${key}; look for a mutating webhook`);
  return stored;
}
