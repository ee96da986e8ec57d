/**
 * `rossoctl explain`: prints the effective configuration of AgentRuntimes or of a namespace, and the layer that sets
 * each value.
 */

import type { AgentRuntime } from '../../api/agent-runtime.ts';
import { unconfirmedReasons } from '../../api/conditions.ts';
import { configMaps } from '../../api/names.ts';
import { configHash } from '../../config/config-hash.ts';
import { agentRuntimeOver } from '../../config/cross-checks.ts';
import { explainConfig } from '../../config/explain.ts';
import type { Layers } from '../../config/layers.ts';
import { mergeLayers } from '../../config/merge.ts';
import { namespaceConfig, workloadHash } from '../../config/merge-cache.ts';
import { isProblem } from '../../config/parse-layer.ts';
import { pastedValues } from '../../config/rules/pasted-values.ts';
import { resourceWarnings } from '../../config/sidecar-resources.ts';
import { isObject } from '../../encoding/json.ts';
import { keyText } from '../../encoding/object-key.ts';
import { plainText } from '../../encoding/plain-text.ts';
import { type Arguments, namespaceOf } from '../arguments.ts';
import { CliError, exitCodes } from '../cli-error.ts';
import type { Configured } from '../cluster/configuration.ts';
import type { Terminal } from '../command.ts';
import { inputDocuments } from '../input/files.ts';
import { clusterState } from '../offline/cluster-state.ts';
import {
  layersByNamespace,
  type OfflineOptions,
  offlineCluster,
  offlineOptionsOf,
} from '../offline/offline-snapshot.ts';
import { idleObjects, passedOver, unusableTarget } from '../offline/references.ts';

export async function run(given: Arguments, terminal: Terminal): Promise<number> {
  const namespace = namespaceOf(given);
  const options = await offlineOptionsOf(given, terminal);
  const { agentRuntimes, configMaps: all } = await configured(given, options, terminal);
  const layers = layersByNamespace(all, options);
  const explained = agentRuntimes.map((runtime) => {
    const { namespace: at = namespace, name = '' } = runtime.metadata;
    return explain(`AgentRuntime ${at}/${name}`, layers(at), terminal, runtime);
  });
  if (explained.length === 0) explained.push(explain(`Namespace ${namespace}`, layers(namespace), terminal));
  return explained.every(Boolean) ? exitCodes.ok : exitCodes.denied;
}

/** Reads the files or the cluster. Warns if the platform's ConfigMap is missing, because the values would be misleading. */
async function configured(given: Arguments, options: OfflineOptions, terminal: Terminal): Promise<Configured> {
  const { operatorNamespace, configFile } = options;
  const isOffline = given.values.has('filename');
  const found = isOffline
    ? await fromFiles(given, options, terminal)
    : await fromCluster(given, operatorNamespace, terminal);
  for (const { metadata, spec } of isOffline ? [] : found.agentRuntimes) {
    const why = unusableTarget(metadata.namespace ?? '', spec.targetRef, operatorNamespace);
    if (why !== undefined) terminal.err(`AgentRuntime ${keyText(metadata)}: warning: ${why}`);
  }
  const { name } = configMaps.platform;
  const isThere = found.configMaps.some(
    ({ metadata }) => metadata.name === name && metadata.namespace === operatorNamespace,
  );
  if (!isThere && configFile?.text === undefined) {
    terminal.err(`ConfigMap ${operatorNamespace}/${name} ${isOffline ? notInInput : notInCluster}`);
  }
  return found;
}

const notInInput =
  'is not in the input, so any values that a cluster sets there are not shown. To explain a cluster: rossoctl explain NAME -n NAMESPACE';
const notInCluster = 'is not in the cluster; if the operator is elsewhere, give --operator-namespace';

async function fromFiles(given: Arguments, options: OfflineOptions, terminal: Terminal): Promise<Configured> {
  const state = clusterState(await inputDocuments(given, terminal), namespaceOf(given));
  for (const { line, isTargeted } of passedOver(state)) if (isTargeted) terminal.err(line);
  for (const line of idleObjects(offlineCluster(state, options), options.operatorNamespace)) terminal.err(line);
  return state;
}

/** Imports the API client lazily, so that explaining files stays fast. */
async function fromCluster(given: Arguments, operatorNamespace: string, terminal: Terminal): Promise<Configured> {
  const isAsked = given.positionals.length > 0 || given.values.has('namespace');
  if (!isAsked || given.positionals.some((word) => /\/|\.(ya?ml|json)$/.test(word))) {
    throw new CliError(
      'name the input with -f FILE, or -f - for standard input; or an AgentRuntime of the cluster: NAME -n NAMESPACE',
    );
  }
  const { readConfigured } = await import('../cluster/configuration.ts');
  return readConfigured(given, operatorNamespace, terminal);
}

/** Prints the configuration of one AgentRuntime or namespace. Returns false if a layer is invalid. */
function explain(title: string, layers: Layers, terminal: Terminal, runtime?: AgentRuntime): boolean {
  const own = runtime === undefined ? undefined : agentRuntimeOver(layers, runtime);
  const problems = [...layers.problems, ...(own !== undefined && isProblem(own) ? [own] : [])];
  for (const { message } of problems) terminal.err(`${title}: ${message}`);
  const outside = resourceWarnings(runtime?.spec.sidecarResources, namespaceConfig(layers).config.sidecarResources);
  const warnings = [...layers.warnings, ...pastedValues(runtime?.spec, 'spec'), ...outside];
  for (const warning of warnings) terminal.err(`${title}: warning: ${warning}`);
  if (problems.length > 0) return false;
  const hash = runtime === undefined ? configHash(layers, 'agent') : workloadHash(layers, runtime);
  const lines = [`${title}  hash ${hash}`, ...explainConfig(mergeLayers(layers, runtime)).map((line) => `  ${line}`)];
  terminal.out(`${lines.join('\n')}\n`);
  const outdated = messageOf(runtime, ['PodsOutdated']);
  if (outdated !== undefined) terminal.err(`${title}: warning: only new pods get these values. ${outdated}`);
  const unconfirmed = messageOf(runtime, [...unconfirmedReasons, 'Disconnected', 'HeldBack']);
  if (unconfirmed !== undefined) terminal.err(`${title}: warning: running pods may have other values. ${unconfirmed}`);
  return true;
}

/**
 * Returns the message of the first condition that has one of the reasons. A status from a file is not validated, so it
 * can have any shape.
 */
function messageOf(runtime: AgentRuntime | undefined, reasons: readonly unknown[]): string | undefined {
  const conditions: unknown = runtime?.status?.conditions;
  if (!Array.isArray(conditions)) return undefined;
  const message = conditions.filter(isObject).find(({ reason }) => reasons.includes(reason))?.['message'];
  return typeof message === 'string' ? plainText(message, 1_000) : undefined;
}
