/**
 * Simulates a cluster from the input documents, and builds the snapshot that the injection webhook would gather from an
 * API server.
 */

import type { AgentRuntime } from '../../api/agent-runtime.ts';
import type { ConfigMap, Pod } from '../../api/kubernetes.ts';
import { install } from '../../api/names.ts';
import { operatorHost } from '../../api/sidecar-stream.ts';
import { idRangesOf } from '../../config/injection/id-ranges.ts';
import type { Layers } from '../../config/layers.ts';
import { type FileText, layersOf } from '../../config/namespace-layers.ts';
import { defaultCollector } from '../../config/schema/telemetry.ts';
import type { AdmissionRequest, KubeObject } from '../../engine/types.ts';
import { podOwner, runtimeOf } from '../../features/injection/gather.ts';
import { malformation } from '../../features/injection/shape.ts';
import type { Snapshot } from '../../features/injection/snapshot.ts';
import { type Owner, ownerOf } from '../../workload/owner.ts';
import { type Arguments, givenNamespace, valueOf } from '../arguments.ts';
import { CliError } from '../cli-error.ts';
import type { Terminal } from '../command.ts';
import { readInput } from '../input/files.ts';
import type { ClusterState } from './cluster-state.ts';

/** The properties of the simulated cluster, apart from its objects. */
export interface OfflineOptions {
  readonly operatorNamespace: string;
  readonly csiDriver: boolean;
  readonly nativeSidecars: boolean;
  readonly configFile?: FileText;
  readonly gatesFile?: FileText;
}

/** A cluster simulated from the input documents. */
export interface OfflineCluster {
  readonly state: ClusterState;
  layers(namespace: string): Layers;
  /** Returns the AgentRuntime that targets a workload. */
  runtimeFor(owner: Owner, namespace: string): AgentRuntime | undefined;
  /** Returns the workload that owns a pod. The pod may be malformed. */
  podOwner(pod: KubeObject | undefined, namespace: string): Owner;
  snapshot(request: PodRequest): Snapshot;
}

/** The fields of an admission request that the decision depends on. */
export type PodRequest = Pick<AdmissionRequest<Pod>, 'operation' | 'namespace' | 'object'>;

/** Returns a function that builds the configuration layers of a namespace and caches them. */
export function layersByNamespace(
  configMaps: readonly ConfigMap[],
  flags: OfflineOptions,
): (namespace: string) => Layers {
  const known = new Map<string, Layers>();
  return (namespace) => {
    const found = known.get(namespace) ?? layersOf({ ...flags, namespace, configMaps });
    known.set(namespace, found);
    return found;
  };
}

export function offlineCluster(state: ClusterState, options: OfflineOptions): OfflineCluster {
  const { operatorNamespace, csiDriver, nativeSidecars } = options;
  const layers = layersByNamespace(state.configMaps, options);
  const hasDefaultCollector = state.others.some(
    ({ apiVersion, kind, namespace, name }) =>
      `${apiVersion} ${kind}` === 'v1 Service' &&
      namespace === defaultCollector.namespace &&
      name === defaultCollector.name,
  );

  function runtimeFor(owner: Owner, namespace: string): AgentRuntime | undefined {
    const candidates = state.agentRuntimes.filter(({ metadata }) => metadata.namespace === namespace);
    return runtimeOf(owner, candidates);
  }

  function ownerOfPod(pod: KubeObject | undefined, namespace: string): Owner {
    if (pod === undefined || malformation(pod) !== undefined) return { none: 'it is no pod' };
    return ownerOf(pod, (kind, name) => state.between.get(`${kind}/${namespace}/${name}`));
  }

  function snapshot({ operation, namespace, object: pod }: PodRequest): Snapshot {
    const owner = ownerOfPod(pod, namespace);
    return {
      operation,
      pod,
      namespace,
      namespaceLabels: state.namespaces.get(namespace)?.labels ?? {},
      namespaceAnnotations: state.namespaces.get(namespace)?.annotations,
      idRanges: idRangesOf(state.namespaces.get(namespace)?.annotations),
      owner: podOwner(owner),
      runtime: runtimeFor(owner, namespace),
      layers: layers(namespace),
      csiDriver,
      hasDefaultCollector,
      nativeSidecars,
      operatorNamespace,
      operatorHost: operatorHost({ namespace: operatorNamespace }),
      isAddedAtAdmission: false,
    };
  }

  return { state, layers, runtimeFor, podOwner: ownerOfPod, snapshot };
}

/** Throws `CliError` for an unreadable file or an invalid version. */
export async function offlineOptionsOf(given: Arguments, terminal: Terminal): Promise<OfflineOptions> {
  return {
    operatorNamespace: givenNamespace(given, 'operator-namespace') ?? install.namespace,
    csiDriver: !given.switches.has('no-csi-driver'),
    nativeSidecars: hasNativeSidecars(valueOf(given, 'server-version')),
    configFile: await mounted(valueOf(given, 'config'), terminal),
    gatesFile: await mounted(valueOf(given, 'gates'), terminal),
  };
}

/** Reads the file of `--config` or `--gates`, which stands in for the file mounted in the operator's pod. */
async function mounted(file: string | undefined, { stdin }: Terminal): Promise<FileText | undefined> {
  if (file === undefined) return undefined;
  if (file === '-') throw new CliError('--config and --gates take files, not standard input');
  return { text: (await readInput(file, stdin)).text, path: file };
}

/** Native sidecars need Kubernetes 1.29 or later. Without `--server-version`, a current cluster is assumed. */
function hasNativeSidecars(version: string | undefined): boolean {
  if (version === undefined) return true;
  const [, major, minor] = /^v?(\d+)\.(\d+)/.exec(version) ?? [];
  if (major === undefined || minor === undefined) {
    throw new CliError(`--server-version must be like 1.31, not ${JSON.stringify(version)}`);
  }
  return Number(major) > 1 || Number(minor) >= 29;
}
