/** Reads from a cluster the objects that its configuration is made of. */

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
import { unreadable, withApi } from './connection.ts';
import { refuseUnknownNamespace } from './status-read.ts';

/** The platform's configuration and its feature gates, as far as they exist. */
export async function readPlatformConfigMaps(reader: LiveReader, namespace: string): Promise<readonly ConfigMap[]> {
  const read = [configMaps.platform, configMaps.gates].map(({ name }) =>
    reader.get(kinds.configMap, { namespace, name }),
  );
  return (await Promise.all(read)).filter((configMap) => configMap !== undefined);
}

/** The configuration and the gates of a namespace without defaults of its own. */
export async function readPlatformSettings(reader: LiveReader, operatorNamespace: string) {
  const configMaps = await readPlatformConfigMaps(reader, operatorNamespace);
  return mergeLayers(layersOf({ operatorNamespace, namespace: '', configMaps }));
}

export type Configured = Pick<ClusterState, 'agentRuntimes' | 'configMaps'>;

/** The AgentRuntimes that the arguments name, or all of their namespace, with the ConfigMaps of their layers. Throws `CliError`. */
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
    if (namespace !== undefined && runtimes.length === 0) await refuseUnknownNamespace(reader, namespace);
    return { agentRuntimes: named(runtimes, given.positionals, namespace), configMaps: [...platform, ...defaults] };
  }).catch((error: unknown) => {
    throw unreadable(error, namespace);
  });
}

/** Filters by name, or returns all if there are no names. Throws `CliError` for a name that is neither known nor `awaited`. */
export function named(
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
