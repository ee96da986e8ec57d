/**
 * Reads and edits the quarantine list, a ConfigMap in the operator's namespace, for `rossoctl quarantine` and `rossoctl
 * release`.
 */

import type { AgentRuntime } from '../../api/agent-runtime.ts';
import { kinds } from '../../api/kinds.ts';
import { configMaps, fieldManagers } from '../../api/names.ts';
import { type QuarantineEntry, quarantineEntries } from '../../api/quarantine.ts';
import type { TargetRef } from '../../api/target-ref.ts';
import { parseDuration } from '../../encoding/duration.ts';
import { type Client, liveReader } from '../../engine/client/client.ts';
import { ApiError } from '../../engine/errors.ts';
import { type Arguments, givenNamespace, valueOf } from '../arguments.ts';
import { CliError } from '../cli-error.ts';
import { type Api, asCliError, withApi } from '../cluster/connection.ts';
import { findOperatorNamespace } from '../cluster/operator-namespace.ts';
import type { Terminal } from '../command.ts';
import { withProgress } from '../progress.ts';

/** The agent named on the command line, and what was read about it from the cluster. */
export interface QuarantineContext {
  readonly client: Client;
  readonly namespace: string;
  readonly name: string;
  readonly waitMs: number;
  readonly operatorNamespace: string;
  /** All AgentRuntimes of the namespace. */
  readonly runtimes: readonly AgentRuntime[];
  readonly entries: readonly QuarantineEntry[];
}

/**
 * Reads the agent's namespace and the quarantine list, then calls `use`. Throws `CliError` for wrong usage and for API
 * errors. `ifFailed` returns advice that is appended to the error, unless the agent's name is simply unknown.
 */
export async function withQuarantineList(
  given: Arguments,
  terminal: Terminal,
  use: (context: QuarantineContext) => Promise<number>,
  ifFailed?: (namespace: string, target: TargetRef | undefined) => string,
): Promise<number> {
  const parsed = parseArguments(given);
  const { namespace } = parsed;
  const named = givenNamespace(given, 'operator-namespace');
  let doing = 'reading the cluster';
  let runtimes: readonly AgentRuntime[] | undefined;
  const find = async ({ client }: Api): Promise<number> => {
    try {
      runtimes = (await client.list(kinds.agentRuntime, { namespace })).items;
      const operatorNamespace = named ?? (await findOperatorNamespace(client, namespace));
      const entries = await readEntries(client, operatorNamespace);
      doing = `waiting for the pods of ${namespace}/${parsed.name}`;
      return await use({ ...parsed, client, operatorNamespace, runtimes, entries });
    } catch (error) {
      throw asCliError(error, namespace);
    }
  };
  return await withApi(given, (api) => withProgress(terminal, () => doing, find(api))).catch((error: unknown) => {
    const target = runtimes?.find(({ metadata }) => metadata.name === parsed.name)?.spec.targetRef;
    const isMisspelt = runtimes !== undefined && target === undefined;
    if (!(error instanceof CliError) || isMisspelt || ifFailed === undefined) throw error;
    throw new CliError(`${error.message.replace(/\.$/, '')}. ${ifFailed(namespace, target)}`);
  });
}

/**
 * Sets or removes only the given keys, so that two people can edit the list at the same time. Returns the entries as
 * stored.
 */
export async function patchList(
  { client, operatorNamespace }: QuarantineContext,
  data: Readonly<Record<string, string | null>>,
) {
  const binaryData = Object.fromEntries(Object.keys(data).map((key) => [key, null]));
  const target = { kind: kinds.configMap, namespace: operatorNamespace, name: configMaps.quarantine.name };
  // We use our own field manager, because Pulumi and Flux remove fields that belong to one named kubectl.
  const options = { fieldManager: fieldManagers.quarantine };
  return quarantineEntries(
    await client.mergePatch(target, { data, binaryData }, options).catch(refused(operatorNamespace)),
  );
}

function parseArguments(given: Arguments): Pick<QuarantineContext, 'namespace' | 'name' | 'waitMs'> {
  const [name, more] = given.positionals;
  if (!name) throw new CliError('name the AgentRuntime; rossoctl status lists them');
  if (more !== undefined) throw new CliError(`one agent at a time; ${JSON.stringify(more)} is one too many`);
  const namespace = givenNamespace(given);
  if (namespace === undefined) throw new CliError("name the agent's namespace with --namespace");
  const wait = valueOf(given, 'wait') ?? '2m';
  const waitMs = parseDuration(wait);
  if (waitMs === undefined) throw new CliError(`--wait: ${JSON.stringify(wait)} is not a duration, such as 90s or 5m`);
  return { namespace, name, waitMs };
}

async function readEntries(client: Client, namespace: string): Promise<readonly QuarantineEntry[]> {
  const { name } = configMaps.quarantine;
  const list = await liveReader(client).get(kinds.configMap, { namespace, name }).catch(refused(namespace));
  if (list !== undefined) return quarantineEntries(list);
  throw new CliError(
    `ConfigMap ${namespace}/${name} does not exist: apply the manifests of this release, or name another install with --operator-namespace`,
  );
}

function refused(namespace: string): (error: unknown) => never {
  const { name } = configMaps.quarantine;
  return (error) => {
    if (!(error instanceof ApiError)) throw error;
    const next =
      error.status === 403
        ? `; you need the Role ${name} in that namespace, or name another install with --operator-namespace`
        : '';
    throw new CliError(`ConfigMap ${namespace}/${name} cannot be changed: ${error.message}${next}`);
  };
}
