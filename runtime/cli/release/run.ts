/**
 * `rossoctl release`: takes an agent off the quarantine list and waits until its pods confirm that they accept calls
 * again.
 */

import type { AgentRuntime } from '../../api/agent-runtime.ts';
import { entriesFor } from '../../api/quarantine.ts';
import type { Arguments } from '../arguments.ts';
import { CliError, exitCodes } from '../cli-error.ts';
import type { Terminal } from '../command.ts';
import { patchList, type QuarantineContext, withQuarantineList } from '../quarantine/list.ts';
import { awaitPods } from '../quarantine/wait.ts';

export function run(given: Arguments, terminal: Terminal): Promise<number> {
  return withQuarantineList(given, terminal, async (context) => {
    const { namespace, name, entries } = context;
    const agent = `${namespace}/${name}`;
    const runtime = runtimeOf(context);
    const subjects = [name, runtime?.metadata.name].map((each) => ({
      runtime: each,
      workload: runtime?.spec.targetRef,
    }));
    const keys = subjects.flatMap((subject) => entriesFor(entries, { namespace, ...subject })).map(({ key }) => key);
    if (keys.length > 0) await patchList(context, Object.fromEntries(keys.map((key) => [key, null])));
    else if (runtime === undefined)
      throw new CliError(`${agent} is neither an AgentRuntime nor on the quarantine list`);
    terminal.err(`${agent} is ${keys.length > 0 ? 'off' : 'not on'} the quarantine list`);
    if (runtime === undefined) {
      terminal.err(
        'no AgentRuntime is left to confirm it. If the operator saw it deleted, the pods are replaced by ones without sidecars. Otherwise they stay closed until the AgentRuntime is created again',
      );
      return exitCodes.denied;
    }
    const { isConfirmed } = await awaitPods({ ...context, name: runtime.metadata.name ?? '' }, terminal, {
      meanwhile: 'the agent may still be closed',
      read: (condition) => {
        if (condition === undefined) return { isConfirmed: true, line: '' };
        return condition.reason === 'Opening' ? { line: condition.message } : undefined;
      },
    });
    if (isConfirmed === true) terminal.out(`${agent} is open in every pod\n`);
    else terminal.err(`${agent} is not known to be open in every pod; run the command again to check its progress`);
    return isConfirmed === true ? exitCodes.ok : exitCodes.denied;
  });
}

/**
 * Returns the AgentRuntime with the given name or, if that is gone, the one that now targets the quarantined workload.
 */
function runtimeOf({ namespace, name, runtimes, entries }: QuarantineContext): AgentRuntime | undefined {
  const own = entriesFor(entries, { namespace, runtime: name });
  return (
    runtimes.find(({ metadata }) => metadata.name === name) ??
    runtimes.find(({ spec }) => entriesFor(own, { namespace, workload: spec.targetRef }).length > 0)
  );
}
