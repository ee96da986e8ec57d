/** Reads the ConfigMaps and AgentRuntimes that make up the layers of a cluster's configuration. */

import type { AgentRuntime } from '../../api/agent-runtime.ts';
import { kinds } from '../../api/kinds.ts';
import type { ConfigMap } from '../../api/kubernetes.ts';
import { configMaps, labels } from '../../api/names.ts';
import { mergeLayers } from '../../config/merge.ts';
import { layersOf } from '../../config/namespace-layers.ts';
import { liveReader } from '../../engine/client/client.ts';
import type { LiveReader } from '../../engine/types.ts';
import { type Arguments, givenNamespace } from '../arguments.ts';
import { CliError } from '../cli-error.ts';
import type { Terminal } from '../command.ts';
import type { ClusterState } from '../offline/cluster-state.ts';
import { withProgress } from '../progress.ts';
import { asCliError, withApi } from './connection.ts';
import { requireNamespace } from './status-read.ts';

/** Reads the ConfigMaps of the platform's configuration and feature gates. A missing ConfigMap is left out. */
export async function readPlatformConfigMaps(reader: LiveReader, namespace: string): Promise<readonly ConfigMap[]> {
  const read = [configMaps.platform, configMaps.gates].map(({ name }) =>
    reader.get(kinds.configMap, { namespace, name }),
  );
  return (await Promise.all(read)).filter((configMap) => configMap !== undefined);
}

/** Returns the platform's configuration and feature gates, without the defaults of any namespace. */
export async function readPlatformSettings(reader: LiveReader, operatorNamespace: string) {
  const configMaps = await readPlatformConfigMaps(reader, operatorNamespace);
  return mergeLayers(layersOf({ operatorNamespace, namespace: '', configMaps }));
}

export type Configured = Pick<ClusterState, 'agentRuntimes' | 'configMaps'>;

/**
 * Reads the AgentRuntimes named on the command line, or all in the namespace, and the ConfigMaps of their layers.
 * Throws `CliError` if they cannot be read.
 */
export function readConfigured(given: Arguments, operatorNamespace: string, terminal: Terminal): Promise<Configured> {
  const namespace = givenNamespace(given);
  return withApi(given, async ({ client }) => {
    const reader = liveReader(client);
    const reading = Promise.all([
      reader.list(kinds.agentRuntime, { namespace }),
      readPlatformConfigMaps(reader, operatorNamespace),
      reader.list(kinds.configMap, { namespace, labels: `${labels.defaults}=true` }),
    ]);
    const [runtimes, platform, defaults] = await withProgress(terminal, 'reading the cluster', reading);
    if (namespace !== undefined && runtimes.length === 0) await requireNamespace(reader, namespace);
    return {
      agentRuntimes: filterByName(runtimes, given.positionals, namespace),
      configMaps: [...platform, ...defaults],
    };
  }).catch((error: unknown) => {
    throw asCliError(error, namespace);
  });
}

/**
 * Returns the AgentRuntimes with the given names, or all of them if no name is given. Throws `CliError` for an unknown
 * name, unless it is in `awaited`, the names of workloads whose AgentRuntime does not exist yet.
 */
export function filterByName(
  runtimes: readonly AgentRuntime[],
  names: readonly string[],
  namespace: string | undefined,
  awaited: readonly string[] = [],
): readonly AgentRuntime[] {
  const missing = names.find(
    (name) => !awaited.includes(name) && !runtimes.some(({ metadata }) => metadata.name === name),
  );
  if (missing !== undefined) {
    const where = namespace === undefined ? 'the cluster' : `namespace ${namespace}`;
    throw new CliError(`${where} has no AgentRuntime ${missing}; see all with: rossoctl status`);
  }
  return names.length === 0 ? runtimes : runtimes.filter(({ metadata }) => names.includes(metadata.name ?? ''));
}
