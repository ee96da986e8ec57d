/**
 * `rossoctl config diff POD`: compares the settings in effect in a pod's sidecar with those that the cluster's
 * configuration gives it.
 */

import type { AgentRuntime } from '../../api/agent-runtime.ts';
import { kinds } from '../../api/kinds.ts';
import type { Pod } from '../../api/kubernetes.ts';
import { annotations, containers, labels } from '../../api/names.ts';
import { containerOf } from '../../config/injection/components.ts';
import { parseFollows } from '../../config/injection/follows.ts';
import { keyText } from '../../encoding/object-key.ts';
import { plainText } from '../../encoding/plain-text.ts';
import { liveReader } from '../../engine/client/client.ts';
import type { Kind, LiveReader } from '../../engine/types.ts';
import { runtimeOf } from '../../features/injection/gather.ts';
import { declaredController, ownerOf } from '../../workload/owner.ts';
import { type Arguments, namespaceOf, valueOf } from '../arguments.ts';
import { CliError, exitCodes } from '../cli-error.ts';
import { readPlatformConfigMaps } from '../cluster/configuration.ts';
import { asCliError, withApi } from '../cluster/connection.ts';
import { clusterFlags } from '../cluster/flags.ts';
import { formatReport, outputFormatOf } from '../cluster/report-flags.ts';
import type { Terminal } from '../command.ts';
import { layersByNamespace, offlineOptionsOf } from '../offline/offline-snapshot.ts';
import { withProgress } from '../progress.ts';
import { diffLines, parseSettingsPage, settingsDiff } from './diff.ts';
import { fetchPodPage } from './pod-page.ts';

export async function run(given: Arguments, terminal: Terminal): Promise<number> {
  const key = { namespace: namespaceOf(given), name: podNameOf(given) };
  const form = outputFormatOf(given);
  const flags = await offlineOptionsOf(given, terminal);
  const { pod, sidecar, runtime, configMaps, connection } = await withApi(given, async ({ client }, connection) => {
    const reading = readPod(liveReader(client), key, flags.operatorNamespace);
    return { ...(await withProgress(terminal, 'reading the cluster', reading)), connection };
  }).catch((error: unknown) => {
    throw asCliError(error, key.namespace);
  });
  if (!configMaps.some(({ metadata }) => metadata.namespace === flags.operatorNamespace)) {
    terminal.err(
      `warning: namespace ${flags.operatorNamespace} has no ConfigMap of the platform; if the operator is elsewhere, give --operator-namespace`,
    );
  }
  const runtimeClass = pod.spec.runtimeClassName;
  const kubectlFlags = kubectlFlagsOf(given);
  const page = {
    namespace: key.namespace,
    pod: key.name,
    port: sidecar.port,
    path: '/settings',
    runtimeClass,
    kubectlFlags,
  };
  const running = parseSettingsPage(await withProgress(terminal, 'asking the pod', fetchPodPage(connection, page)));
  if (running === undefined)
    throw new CliError(`port ${page.port} of pod ${key.name} does not answer as a sidecar does`);
  const layers = layersByNamespace(configMaps, flags)(key.namespace);
  const diff = settingsDiff({ pod, level: sidecar.level, runtime, layers, running });
  if ('why' in diff) {
    terminal.err(`Pod ${keyText(key)} keeps version ${running.version}: ${plainText(diff.why)}`);
    return exitCodes.denied;
  }
  terminal.out(form === undefined ? `${diffLines(diff).join('\n')}\n` : formatReport(form, diff));
  return diff.settings.some(({ isDifferent }) => isDifferent) ? exitCodes.denied : exitCodes.ok;
}

function kubectlFlagsOf(given: Arguments): readonly string[] {
  return clusterFlags.flatMap(({ name }) => {
    const value = valueOf(given, name);
    return value === undefined ? [] : [`--${name}=${value}`];
  });
}

function podNameOf({ positionals: [verb, word, ...more] }: Arguments): string {
  if (verb !== 'diff') throw new CliError('the command is: rossoctl config diff POD -n NAMESPACE');
  if (word === undefined || more.length > 0) throw new CliError('name one pod; rossoctl proxy-status lists them');
  const name = word.replace(/^pods?\//, '');
  if (!/^[a-z0-9][-a-z0-9.]*$/.test(name)) throw new CliError(`${JSON.stringify(word)} is not a valid pod name`);
  return name;
}

async function readPod(reader: LiveReader, key: { namespace: string; name: string }, operatorNamespace: string) {
  const { namespace, name } = key;
  const pod = await reader.get(kinds.pod, key);
  if (pod === undefined)
    throw new CliError(`namespace ${namespace} has no pod ${name}; rossoctl proxy-status lists them`);
  const sidecar = sidecarOf(pod);
  const [runtime, platform, defaults] = await Promise.all([
    findRuntime(reader, pod),
    readPlatformConfigMaps(reader, operatorNamespace),
    reader.list(kinds.configMap, { namespace, labels: `${labels.defaults}=true` }),
  ]);
  if (runtime === undefined)
    throw new CliError(`no AgentRuntime targets the workload of pod ${name}, so there are no settings to compare with`);
  return { pod, sidecar, runtime, configMaps: [...platform, ...defaults] };
}

/**
 * The admin port is read from the pod, because the webhook picks another port if the application uses the default one.
 */
function sidecarOf(pod: Pod): { readonly port: number; readonly level: number } {
  const { metadata } = pod;
  const proxy = containerOf(pod, containers.envoyProxy);
  const port = Number(proxy?.env?.find(({ name }) => name === 'ADMIN_PORT')?.value);
  if (!Number.isInteger(port))
    throw new CliError(`pod ${metadata.name} has no injected container ${containers.envoyProxy}`);
  const follows = parseFollows(metadata.annotations?.[annotations.follows]);
  if (follows === undefined) {
    throw new CliError(
      `the sidecar of pod ${metadata.name} does not take or show settings while it runs; it has those of the annotation ${annotations.settings}`,
    );
  }
  return { port, level: follows.level };
}

async function findRuntime(reader: LiveReader, pod: Pod): Promise<AgentRuntime | undefined> {
  const { namespace } = pod.metadata;
  const { kind: ownerKind, name = '' } = declaredController(pod) ?? {};
  const kind = ([kinds.replicaSet, kinds.job] as readonly Kind[]).find((each) => each.kind === ownerKind);
  const between = kind && (await reader.get(kind, { namespace, name }));
  return runtimeOf(
    ownerOf(pod, () => between),
    await reader.list(kinds.agentRuntime, { namespace }),
  );
}
