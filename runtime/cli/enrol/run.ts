/** `rossoctl enrol`: checks that an existing workload can be enrolled safely, then prints or applies its AgentRuntime. */

import type { AgentRuntime } from '../../api/agent-runtime.ts';
import { kinds } from '../../api/kinds.ts';
import { isSameTarget } from '../../api/target-ref.ts';
import { keyText } from '../../encoding/object-key.ts';
import { plainText } from '../../encoding/plain-text.ts';
import { yamlText } from '../../encoding/yaml-text.ts';
import { type Client, liveReader } from '../../engine/client/client.ts';
import { ApiError } from '../../engine/errors.ts';
import { firstRuntime } from '../../workload/precedence.ts';
import { type Arguments, givenNamespace, valueOf } from '../arguments.ts';
import { CliError, exitCodes } from '../cli-error.ts';
import { asCliError, withApi } from '../cluster/connection.ts';
import { clusterFlags } from '../cluster/flags.ts';
import { waitMsOf } from '../cluster/report-flags.ts';
import type { Terminal } from '../command.ts';
import { withProgress } from '../progress.ts';
import { run as status } from '../status/run.ts';
import { effectsOf, warningsOf } from './effects.ts';
import { differingFlags, manifestOf, newRuntime, type RequestedSpec, requestedSpec } from './manifest.ts';
import { obstacleOf, problemsOf } from './problems.ts';
import { readSituation, type Situation } from './read.ts';
import { findWorkload, workloadNameOf } from './target.ts';

export async function run(given: Arguments, terminal: Terminal): Promise<number> {
  const options = optionsOf(given);
  const runtime = await withApi(given, ({ client }) => enrol(client, options, terminal)).catch((error: unknown) => {
    throw asCliError(error, options.name.namespace);
  });
  if (runtime === undefined) return exitCodes.denied;
  if (!options.applies) terminal.out(yamlText(manifestOf(runtime)));
  return options.applies && options.waits ? await status(statusArguments(given, runtime), terminal) : exitCodes.ok;
}

type Options = ReturnType<typeof optionsOf>;

function optionsOf(given: Arguments) {
  const [applies, waitMs] = [given.switches.has('apply'), waitMsOf(given)];
  if (!applies && waitMs !== undefined) throw new CliError('--wait has no effect without --apply');
  return {
    name: workloadNameOf(given.positionals, givenNamespace(given)),
    requested: requestedSpec(given),
    operatorNamespace: givenNamespace(given, 'operator-namespace'),
    isForced: given.switches.has('force'),
    applies,
    waits: waitMs !== 0,
  };
}

/**
 * Returns the workload's AgentRuntime, and creates it if `--apply` is set. Returns undefined after reporting a problem.
 */
async function enrol(client: Client, options: Options, terminal: Terminal): Promise<AgentRuntime | undefined> {
  const reader = liveReader(client);
  const workload = await withProgress(terminal, 'looking for the workload', findWorkload(reader, options.name));
  const others = await reader.list(kinds.agentRuntime, { namespace: workload.namespace });
  const existing = firstRuntime(others.filter(({ spec }) => isSameTarget(spec.targetRef, workload.ref)));
  if (existing !== undefined) return reused(existing, options.requested, terminal);
  const runtime = newRuntime(workload, options.requested, others);
  const reading = readSituation(client, { workload, runtime, others }, options.operatorNamespace);
  if (!report(await withProgress(terminal, 'checking', reading), options, terminal)) return undefined;
  return options.applies ? await create(client, runtime, terminal) : runtime;
}

/** An existing AgentRuntime is never changed, because it is probably managed in someone's manifests. */
function reused(runtime: AgentRuntime, requested: RequestedSpec, terminal: Terminal): AgentRuntime | undefined {
  const { metadata, spec } = runtime;
  const has = `${spec.targetRef.kind} ${spec.targetRef.name} already has the AgentRuntime ${keyText(metadata)}`;
  const differing = differingFlags(requested, runtime);
  if (metadata.deletionTimestamp !== undefined) {
    terminal.err(`problem: ${has}, which is being deleted. Run the command again when it is gone.`);
  } else if (differing.length > 0) {
    const edit = `kubectl edit agentruntime ${metadata.name} -n ${metadata.namespace}`;
    terminal.err(
      `problem: ${has}, which differs from ${differing.join(' and ')}. Change it in your manifests, or with ${edit}`,
    );
  } else {
    terminal.err(`${has}, so nothing is changed.`);
    return runtime;
  }
  return undefined;
}

/** Prints the findings and returns whether to continue. */
function report(situation: Situation, { isForced }: Options, terminal: Terminal): boolean {
  // The messages quote objects and other webhooks of the cluster, so they are sanitised.
  const say = (prefix: string, lines: readonly string[]) => {
    for (const line of lines) terminal.err(`${prefix}${plainText(line, 2_000)}`);
  };
  const obstacle = obstacleOf(situation);
  const problems = obstacle === undefined ? problemsOf(situation) : [obstacle];
  say('problem: ', problems);
  if (obstacle === undefined) say('warning: ', warningsOf(situation));
  if (obstacle !== undefined || (problems.length > 0 && !isForced)) {
    terminal.err(`Nothing was changed.${obstacle === undefined ? ' To enrol the workload anyway, add --force.' : ''}`);
    return false;
  }
  terminal.err(`Once the AgentRuntime is applied in namespace ${situation.workload.namespace}:`);
  say('  ', effectsOf(situation));
  return true;
}

async function create(client: Client, runtime: AgentRuntime, terminal: Terminal): Promise<AgentRuntime | undefined> {
  try {
    const created = await client.create(kinds.agentRuntime, runtime, { fieldManager: 'rossoctl-enrol' });
    terminal.err(`AgentRuntime ${keyText(runtime.metadata)} was created.`);
    return created;
  } catch (error) {
    if (!(error instanceof ApiError)) throw error;
    terminal.err(
      `problem: The AgentRuntime was not created: ${plainText(error.message, 2_000)}. Run the command again.`,
    );
    return undefined;
  }
}

function statusArguments(given: Arguments, { metadata: { namespace = '', name = '' } }: AgentRuntime): Arguments {
  const cluster = [...given.values].filter(([flag]) => clusterFlags.some((each) => each.name === flag));
  const values = new Map([...cluster, ['namespace', [namespace]], ['wait', [valueOf(given, 'wait') ?? '5m']]]);
  return { positionals: [name], switches: new Set(), values };
}
