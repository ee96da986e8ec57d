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
import { type Found, patchList, withList } from './list.ts';
import { otherWay } from './other-way.ts';
import { awaitPods } from './wait.ts';

/** The operator truncates long reasons. This limit leaves room for the timestamp that is appended. */
const longestReason = 250;

export async function run(given: Arguments, terminal: Terminal): Promise<number> {
  const said = plainText(required(given, 'reason', 'why the agent is closed'), longestReason);
  if (said === '') throw new CliError('--reason is empty; say why the agent is closed');
  return await withList(
    given,
    terminal,
    (found) => close(found, said, terminal),
    (namespace, target) => `The agent is not known to be closed. ${otherWay(namespace, target).join(' ')}`,
  );
}

async function close(found: Found, said: string, terminal: Terminal): Promise<number> {
  const agent = keyText(found);
  const target = targetOf(found);
  const { reason } = await putOnList(found, target, said);
  terminal.err(`${agent} is on the list of closed agents`);
  const { isConfirmed, line } = await awaitPods(found, terminal, {
    meanwhile: 'the agent may still be open',
    advice: otherWay(found.namespace, target),
    read: (condition) => {
      if (condition === undefined || !isAboutQuarantine(condition, reason)) return undefined;
      const isFinal = condition.status === 'True' || condition.reason === 'NotCaptured';
      const isHindered = condition.reason === 'PodsSilent';
      return { line: condition.message, isHindered, ...(isFinal && { isConfirmed: condition.status === 'True' }) };
    },
  });
  if (isConfirmed !== true) {
    terminal.err(
      `${agent} is not known to be closed. It stays on the list; run the command again to see how far it is`,
    );
    return exitCodes.denied;
  }
  terminal.out(`${agent} is closed. ${line}\n`);
  terminal.err(
    'not closed: probes, UDP, calls inside the pod, a container with NET_ADMIN, and tokens that others hold',
  );
  return exitCodes.ok;
}

function targetOf({ namespace, name, runtimes }: Found): TargetRef {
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
async function putOnList(found: Found, target: TargetRef, said: string): Promise<QuarantineEntry> {
  const { namespace, name, entries } = found;
  const key = quarantineKey(namespace, name);
  const own = (all: readonly QuarantineEntry[]) => all.find((entry) => entry.key === key);
  const known = own(entries);
  if (known?.reason.startsWith(`${said} (since `) && known.workload === `${target.kind}/${target.name}`) return known;
  const stored = own(await patchList(found, { [key]: quarantineText(said, target, new Date()) }));
  if (stored === undefined)
    throw new CliError(`the API server did not store the key ${key}; look for a mutating webhook`);
  return stored;
}
