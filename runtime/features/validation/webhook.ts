/**
 * The validating webhooks for AgentRuntimes and AgentCards. They apply the rules in `rules.ts` and make sure that no
 * two resources of one kind target the same workload.
 */

import { isDeepStrictEqual } from 'node:util';
import type { AgentCard } from '../../api/agent-card.ts';
import type { AgentRuntime } from '../../api/agent-runtime.ts';
import { known } from '../../api/readable.ts';
import { neverInjected } from '../../api/system-namespaces.ts';
import { isSameTarget } from '../../api/target-ref.ts';
import { namespaceConfig } from '../../config/merge-cache.ts';
import type { AdmissionDecision, AdmissionRequest, LiveReader, Webhook } from '../../engine/types.ts';
import { targetOf } from '../../workload/cards/agent-cards.ts';
import { rowOf } from '../../workload/kinds.ts';
import { winnerOf } from '../../workload/precedence.ts';
import { blockedEditWarnings } from './blocked-edit.ts';
import { type ProtectionSources, runtimeWarnings } from './protection/gather.ts';
import { agentCardRules, agentRuntimeRules, type Targeted, type ValidationRules } from './rules.ts';
import { judgeResources } from './sidecar-resources.ts';

export interface ValidatorOptions {
  /** Reads directly from the API server, because the cache may miss a resource that was just admitted. */
  readonly live: LiveReader;
  readonly operatorNamespace: string;
}

/**
 * Refuses a second AgentRuntime for a workload, and one in a namespace where no pod is ever injected. Given `settings`, it also
 * refuses sidecar resources outside the platform's bounds, and warns if the workload would not get the protection that it asks for.
 */
export function createAgentRuntimeValidator(
  options: ValidatorOptions,
  settings?: ProtectionSources,
): Webhook<AgentRuntime> {
  const plain = validator(agentRuntimeRules, options);
  if (settings === undefined) return plain;
  return { ...plain, review: async (request) => againstSettings(await plain.review(request), request, settings) };
}

async function againstSettings(
  decision: AdmissionDecision<AgentRuntime>,
  { object, oldObject, namespace }: AdmissionRequest<AgentRuntime>,
  settings: ProtectionSources,
): Promise<AdmissionDecision<AgentRuntime>> {
  if (object === undefined || decision.kind !== 'allow' || !acceptedSpec.includes(decision.reason)) return decision;
  const layers = known(() => settings.layers.lastGood(settings.reader, namespace));
  const bounds = layers?.problems.length === 0 ? namespaceConfig(layers).config.sidecarResources : undefined;
  const { refusal, warnings } = judgeResources(object, oldObject, bounds);
  if (refusal !== undefined) return deny('SpecRefused', refusal);
  const unprotected = await runtimeWarnings(object, namespace, settings);
  const held = blockedEditWarnings(object, oldObject, layers);
  return { ...decision, warnings: [...(decision.warnings ?? []), ...warnings, ...unprotected, ...held] };
}

/** The reasons with which a new or changed spec is admitted. */
const acceptedSpec: readonly string[] = ['TargetUnchanged', 'TargetFree'];

/**
 * Rejects a second AgentCard for a workload, an AgentCard in a system namespace, and a sync period out of bounds. A
 * generated card never blocks a card that a user creates, but a user's card blocks a generated one.
 */
export function createAgentCardValidator(options: ValidatorOptions): Webhook<AgentCard> {
  return validator(agentCardRules, options);
}

/**
 * Builds a webhook from a set of rules. Deletions, changes to metadata and terminating objects are always allowed, so
 * that a new rule never blocks the removal of an old object. If the existing resources cannot be listed, the request is
 * denied.
 */
function validator<T extends Targeted>(rules: ValidationRules<T>, options: ValidatorOptions): Webhook<T> {
  const { webhook, kind } = rules;
  return { ...webhook, kind, review: (request) => review(request, { ...options, rules }) };
}

type Sources<T extends Targeted> = ValidatorOptions & { readonly rules: ValidationRules<T> };

const allow = (reason: string, note: string, warnings: readonly string[] = []) =>
  ({ kind: 'allow', reason, note, warnings }) as const;
const deny = (reason: string, note: string) => ({ kind: 'deny', reason, note }) as const;

async function review<T extends Targeted>(
  request: AdmissionRequest<T>,
  sources: Sources<T>,
): Promise<AdmissionDecision<T>> {
  const { operation, object, oldObject } = request;
  if (operation === 'DELETE') {
    return allow('NotChecked', 'Deletion is never refused.', await deletionWarning(request, sources));
  }
  if (operation !== 'CREATE' && operation !== 'UPDATE') return allow('NotChecked', `${operation} is not checked.`);
  if (object === undefined) return deny('NoObject', `The ${operation} request holds no object.`);
  if (object.metadata.deletionTimestamp !== undefined) return allow('BeingDeleted', 'The object is being deleted.');
  if (isDeepStrictEqual(object.spec, oldObject?.spec)) return allow('SpecUnchanged', 'The spec is unchanged.');
  return reviewSpec(object, request, sources);
}

async function reviewSpec<T extends Targeted>(
  object: T,
  request: AdmissionRequest<T>,
  sources: Sources<T>,
): Promise<AdmissionDecision<T>> {
  const { operation, oldObject } = request;
  const { rules, operatorNamespace } = sources;
  const never = neverInjected(request.namespace, operatorNamespace);
  if (operation === 'CREATE' && never !== undefined) {
    const remedy = `create the ${object.kind} and its workload in another namespace`;
    return deny('SystemNamespace', `metadata.namespace: ${never}; ${remedy}.`);
  }
  const refusal = rules.refusal?.(object.spec, oldObject?.spec);
  if (refusal !== undefined) return deny('SpecRefused', refusal);
  const warnings = rules.warnings(object.spec);
  if (oldObject !== undefined && isSameTarget(oldObject.spec.targetRef, object.spec.targetRef)) {
    return allow('TargetUnchanged', 'The target is unchanged.', warnings);
  }
  const problem = await targetProblem(object, request, sources);
  return problem ?? allow('TargetFree', `No other ${object.kind} has this target.`, warnings);
}

/** There is no warning if the workload is missing or terminating. A failed read does not block the deletion. */
async function deletionWarning<T extends Targeted>(
  { oldObject, namespace }: AdmissionRequest<T>,
  { rules, live }: Sources<T>,
): Promise<readonly string[]> {
  if (oldObject === undefined) return [];
  const sentence = rules.deletionWarning?.(oldObject);
  const kind = rowOf(oldObject.spec.targetRef)?.watch.kind;
  if (sentence === undefined || kind === undefined) return [];
  const workload = await live.get(kind, { namespace, name: oldObject.spec.targetRef.name });
  return workload === undefined || workload.metadata.deletionTimestamp !== undefined ? [] : [sentence];
}

/**
 * Returns a denial if another resource has the same target, or if that cannot be checked. A resource that is being
 * deleted still counts, because its changes stay on the workload until its finalizer has run. If a race has admitted
 * several resources, the message names the one that takes precedence.
 */
async function targetProblem<T extends Targeted>(
  object: T,
  { namespace, name }: AdmissionRequest<T>,
  { rules, live }: Sources<T>,
): Promise<AdmissionDecision<T> | undefined> {
  const { kind, spec } = object;
  const { targetRef } = spec;
  // Selects by target name, so that the cost does not grow with the namespace.
  const others = await live
    .list(rules.kind, { namespace, fields: `spec.targetRef.name=${targetRef.name}` })
    .catch((error: unknown) => (error instanceof Error ? error : new Error(String(error))));
  if (others instanceof Error) {
    return deny(
      'ListFailed',
      `Whether another ${kind} targets ${targetRef.kind} ${targetRef.name} cannot be checked: listing the ${kind}s of namespace ${namespace} failed (${others.message}). Try again.`,
    );
  }
  const competing = others.filter((other) => {
    const theirs = targetOf(other);
    if (other.metadata.name === name || theirs === undefined || !isSameTarget(theirs, targetRef)) return false;
    return rules.conflictsWith?.(object, other) ?? true;
  });
  const existing = winnerOf(competing)?.metadata;
  if (existing === undefined) return undefined;
  const taken = `an ${kind} already targets ${targetRef.kind} ${targetRef.name} in namespace ${namespace}: ${existing.name}`;
  return deny(
    'DuplicateTarget',
    existing.deletionTimestamp === undefined
      ? `${taken}. A workload has one ${kind}: change ${existing.name} instead, or delete it first.`
      : `${taken}, which is being deleted. Try again when it is gone.`,
  );
}
