/**
 * The format of "carried" resources: AgentRuntimes and AgentCards that the manifests deliver inside a ConfigMap. This
 * is needed because one `kubectl apply` cannot create both a CRD and a resource of that kind. The operator applies the
 * carried resources and records the results in a second ConfigMap.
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
 * In mode `apply`, the resources exist only in the ConfigMap, so the operator applies each one whenever it changes. In
 * mode `fallback`, the manifests also contain them as ordinary objects. The operator then creates a resource only if
 * its absence keeps a workload waiting at the scheduling gate.
 */
export type CarryMode = 'apply' | 'fallback';

export interface CarriedResource {
  readonly object: KubeObject & {
    readonly metadata: { readonly namespace: string; readonly name: string };
    readonly spec: { readonly targetRef: TargetRef };
  };
  /** Whether the manifests put the scheduling gate in the pod template of the target workload. */
  readonly isGated: boolean;
}

export interface Carried {
  readonly mode: CarryMode;
  readonly resources: readonly CarriedResource[];
}

/** The result of applying one version of a resource, which `hash` identifies. */
export interface CarryResult {
  readonly hash: string;
  /** Why the resource was not applied. The operator keeps retrying. */
  readonly refusal?: string;
  /**
   * Whether the refusal is expected to be temporary, for example because the operator's own webhook is not ready yet.
   */
  readonly isPassing?: boolean;
}

/** Builds the ConfigMap's `data`. Each resource takes one line, so that a diff shows which resources have changed. */
export function carriedData({ mode, resources }: Carried): Readonly<Record<string, string>> {
  const lines = resources.map((resource) => canonicalJson(resource));
  return { [configMaps.carried.mode]: mode, [configMaps.carried.key]: `[\n${lines.join(',\n')}\n]\n` };
}

/** Parses the ConfigMap, or returns a description of what is wrong with it. */
export function carriedIn({ data = {} }: ConfigMap): Carried | { readonly problem: string } {
  const { key, mode: modeKey } = configMaps.carried;
  const [mode, resources] = [data[modeKey], parsed(data[key])];
  const remedy = 'Apply the synthesized manifests again.';
  if (mode !== 'apply' && mode !== 'fallback')
    return { problem: `Key ${modeKey} must be apply or fallback. ${remedy}` };
  if (Array.isArray(resources) && resources.every(isCarriedResource)) return { mode, resources };
  return { problem: `Key ${key} must be a JSON list of AgentRuntimes and AgentCards with their namespaces. ${remedy}` };
}

/**
 * Whether the object is an AgentRuntime or AgentCard with a namespace, a name and a target. Only such objects can be
 * carried.
 */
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

/** Returns the key of a resource in the results ConfigMap, such as `AgentRuntime team1/weather`. */
export function resultKeyOf({ object: { kind, metadata } }: CarriedResource): string {
  return `${kind} ${keyText(metadata)}`;
}

export function carriedHash(mode: CarryMode, { object }: CarriedResource): string {
  return sha256Hex(canonicalJson([mode, object])).slice(0, 16);
}

/** Parses the results ConfigMap. Malformed results are ignored, so their resources are applied again. */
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
  /** Why the resource was refused. It is absent while the resource is still pending. */
  readonly refusal?: string;
}

/**
 * Returns the resources whose current version the operator has not applied. If the carrier ConfigMap is malformed, the
 * list contains that ConfigMap instead.
 */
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
