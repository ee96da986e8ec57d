/**
 * AgentRuntimes and AgentCards that travel in a ConfigMap, because kubectl cannot apply a custom resource together with its
 * definition. The operator applies them and records the results in a second ConfigMap.
 */

import { canonicalJson } from '../encoding/canonical-json.ts';
import { sha256Hex } from '../encoding/digest.ts';
import { isObject, member } from '../encoding/json.ts';
import { keyText } from '../encoding/object-key.ts';
import type { KubeObject } from '../engine/types.ts';
import { kinds } from './kinds.ts';
import type { ConfigMap } from './kubernetes.ts';
import { apiVersion, configMaps } from './names.ts';
import type { TargetRef } from './target-ref.ts';

/**
 * `apply`: the manifests have the resources nowhere else, so the operator applies each one whenever it changes. `fallback`: they also
 * have them as objects, and the operator creates only those whose absence keeps a workload at its scheduling gate.
 */
export type CarryMode = 'apply' | 'fallback';

export interface CarriedResource {
  readonly object: KubeObject & {
    readonly metadata: { readonly namespace: string; readonly name: string };
    readonly spec: { readonly targetRef: TargetRef };
  };
  /** Whether the manifests give its target the scheduling gate. */
  readonly isGated: boolean;
}

export interface Carried {
  readonly mode: CarryMode;
  readonly resources: readonly CarriedResource[];
}

/** What became of one version of a resource. */
export interface CarryResult {
  readonly hash: string;
  /** Why it was not applied. The operator keeps trying. */
  readonly refusal?: string;
  /** The refusal is expected to pass, as when the operator's own webhook does not answer yet. */
  readonly isPassing?: boolean;
}

/** The `data` of the ConfigMap. Each resource has one line, so that a diff shows which have changed. */
export function carriedData({ mode, resources }: Carried): Readonly<Record<string, string>> {
  const lines = resources.map((resource) => canonicalJson(resource));
  return { [configMaps.carried.mode]: mode, [configMaps.carried.key]: `[\n${lines.join(',\n')}\n]\n` };
}

/** Reads the ConfigMap, or says what is wrong with it. */
export function carriedIn({ data = {} }: ConfigMap): Carried | { readonly problem: string } {
  const { key, mode: modeKey } = configMaps.carried;
  const [mode, resources] = [data[modeKey], parsed(data[key])];
  const remedy = 'Apply the synthesized manifests again.';
  if (mode !== 'apply' && mode !== 'fallback')
    return { problem: `Key ${modeKey} must be apply or fallback. ${remedy}` };
  if (Array.isArray(resources) && resources.every(isCarriedResource)) return { mode, resources };
  return { problem: `Key ${key} must be a JSON list of AgentRuntimes and AgentCards with their namespaces. ${remedy}` };
}

/** Whether the object can travel in the ConfigMap: it is of one of our kinds and names its namespace and its target. */
export function canBeCarried(object: unknown): object is CarriedResource['object'] {
  const texts = [
    ...['namespace', 'name'].map((field) => member(object, 'metadata', field)),
    ...['apiVersion', 'kind', 'name'].map((field) => member(object, 'spec', 'targetRef', field)),
  ];
  const isOurs = [kinds.agentRuntime, kinds.agentCard].some(({ kind }) => kind === member(object, 'kind'));
  return (
    isOurs &&
    member(object, 'apiVersion') === apiVersion &&
    texts.every((text) => typeof text === 'string' && text !== '')
  );
}

function isCarriedResource(value: unknown): value is CarriedResource {
  return canBeCarried(member(value, 'object')) && typeof member(value, 'isGated') === 'boolean';
}

/** The key of a resource among the results: `AgentRuntime team1/weather`. */
export function resultKeyOf({ object: { kind, metadata } }: CarriedResource): string {
  return `${kind} ${keyText(metadata)}`;
}

export function carriedHash(mode: CarryMode, { object }: CarriedResource): string {
  return sha256Hex(canonicalJson([mode, object])).slice(0, 16);
}

/** Results that cannot be read count as none, so the resources are applied again. */
export function resultsIn(results: ConfigMap | undefined): ReadonlyMap<string, CarryResult> {
  const all = parsed(results?.data?.[configMaps.carriedResults.key]);
  const isResult = (entry: [string, unknown]): entry is [string, CarryResult] =>
    typeof member(entry[1], 'hash') === 'string';
  return new Map(Object.entries(isObject(all) ? all : {}).filter(isResult));
}

export interface Undelivered {
  readonly kind: string;
  readonly namespace: string;
  readonly name: string;
  /** Why it was refused. Absent while it is on its way. */
  readonly refusal?: string;
}

/** The resources whose current version the operator has not applied. A ConfigMap that cannot be read is listed itself. */
export function undelivered(carrier: ConfigMap | undefined, results: ConfigMap | undefined): readonly Undelivered[] {
  if (carrier === undefined) return [];
  const carried = carriedIn(carrier);
  if ('problem' in carried) {
    const { namespace = '', name = '' } = carrier.metadata;
    return [{ kind: kinds.configMap.kind, namespace, name, refusal: carried.problem }];
  }
  const known = resultsIn(results);
  return carried.resources.flatMap((resource) => {
    const { kind, metadata } = resource.object;
    const named = { kind, namespace: metadata.namespace, name: metadata.name };
    const result = known.get(resultKeyOf(resource));
    if (result?.hash !== carriedHash(carried.mode, resource) || result.isPassing === true) return [named];
    return result.refusal === undefined ? [] : [{ ...named, refusal: result.refusal }];
  });
}

function parsed(text: string | undefined): unknown {
  try {
    return JSON.parse(text ?? '');
  } catch {
    return undefined;
  }
}
