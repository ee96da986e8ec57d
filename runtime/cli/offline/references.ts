/** Finds the AgentRuntimes, AgentCards and ConfigMaps of the input that would have no effect, and says why. */

import type { AgentRuntime } from '../../api/agent-runtime.ts';
import type { ConfigMap } from '../../api/kubernetes.ts';
import { configMaps, labels } from '../../api/names.ts';
import { neverInjected } from '../../api/system-namespaces.ts';
import { groupOf, isSameTarget, type TargetRef } from '../../api/target-ref.ts';
import { suggestion } from '../../config/suggest.ts';
import type { KubeObject } from '../../engine/types.ts';
import { isGenerated } from '../../workload/cards/agent-cards.ts';
import { rowOf, unsupportedTarget } from '../../workload/kinds.ts';
import { matches } from '../../workload/owner.ts';
import { firstRuntime, winnerOf } from '../../workload/precedence.ts';
import type { ClusterState } from './cluster-state.ts';
import type { OfflineCluster } from './offline-snapshot.ts';
import { type OtherObject, whyPassedOver } from './other-objects.ts';
import { subjectName } from './result.ts';

type Referrer = KubeObject & { readonly spec: { readonly targetRef: TargetRef } };

/** A workload of any kind. */
type Candidate = TargetRef & { readonly namespace: string };

/** Returns a warning for each such object. A missing target is reported only if the input has any workloads or pods. */
export function idleObjects(cluster: OfflineCluster, operatorNamespace: string): readonly string[] {
  const { agentRuntimes, agentCards, workloads, pods, others, reviewedPods } = cluster.state;
  const candidates: readonly Candidate[] = [
    ...workloads.map(({ object: { apiVersion, kind, metadata }, namespace }) => {
      return { apiVersion, kind, name: metadata.name ?? '', namespace };
    }),
    ...others.filter(({ makesPods }) => makesPods),
  ];
  const present = new Set(candidates.map((each) => keyOf(each.namespace, each)));
  const owners = [...pods, ...reviewedPods].map(({ object, namespace }) => {
    return { namespace, owner: cluster.podOwner(object, namespace) };
  });

  function whyIdle({ metadata: { namespace = '' }, spec: { targetRef } }: Referrer): string | undefined {
    const never = unusableTarget(namespace, targetRef, operatorNamespace);
    if (never !== undefined || candidates.length + owners.length === 0) return never;
    if (present.has(keyOf(namespace, targetRef))) return undefined;
    if (owners.some((each) => each.namespace === namespace && matches(each.owner, targetRef))) return undefined;
    const target = subjectName(targetRef.kind, namespace, targetRef);
    return `spec.targetRef: ${target} is not in the input; ${remedy({ ...targetRef, namespace }, candidates)}`;
  }

  function lines<T extends Referrer>(all: readonly T[], first: (rivals: readonly T[]) => T | undefined) {
    const byTarget = Map.groupBy(all, ({ metadata, spec }) => keyOf(metadata.namespace, spec.targetRef));
    return [...byTarget.values()].flatMap((rivals) => {
      const winner = first(rivals);
      const lost = `spec.targetRef: ${winner?.kind} ${winner?.metadata.name} has the same target, and only one counts; remove one`;
      return rivals.flatMap((each) => warning(each, each === winner ? whyIdle(each) : lost));
    });
  }

  return [
    ...cluster.state.invalidCards,
    ...lines(agentRuntimes, firstRuntime),
    ...lines(agentCards, (rivals) => winnerOf(rivals, isGenerated)),
    ...cluster.state.configMaps.flatMap((each) => warning(each, whyUnread(each, operatorNamespace))),
  ];
}

/** Explains why a target can never be enrolled, whatever else the cluster contains. Returns undefined if it can. */
export function unusableTarget(namespace: string, target: TargetRef, operatorNamespace: string): string | undefined {
  if (rowOf(target) === undefined) return `spec.targetRef: ${unsupportedTarget(target)}`;
  const never = neverInjected(namespace, operatorNamespace);
  return never && `metadata.namespace: ${never}; choose another`;
}

/**
 * Describes each document that plays no part in injection. `isTargeted` says that an AgentRuntime was meant to enrol its
 * pods.
 */
export function passedOver({ others, agentRuntimes }: ClusterState) {
  return others.map((other) => {
    const isTargeted = isMeantToBeEnrolled(other, agentRuntimes);
    return { other, isTargeted, line: whyPassedOver(other, isTargeted) };
  });
}

/** Whether an AgentRuntime targets the object, or the workload whose template the object copies. */
function isMeantToBeEnrolled(other: OtherObject, runtimes: readonly AgentRuntime[]): boolean {
  const targets = other.templateFrom === undefined ? [other] : [other, other.templateFrom];
  return runtimes.some(
    ({ metadata, spec }) =>
      metadata.namespace === other.namespace && targets.some((target) => isSameTarget(target, spec.targetRef)),
  );
}

function warning({ kind, metadata }: KubeObject, why: string | undefined): readonly string[] {
  return why === undefined ? [] : [`${subjectName(kind, metadata.namespace ?? '', metadata)}: warning: ${why}`];
}

function keyOf(namespace: string | undefined, { apiVersion, kind, name }: TargetRef): string {
  return `${namespace}/${groupOf(apiVersion)}/${kind}/${name}`;
}

/** Names the workload that was probably meant. */
function remedy(wanted: Candidate, candidates: readonly Candidate[]): string {
  const title = (each: Candidate) => subjectName(each.kind, each.namespace, each);
  const namesakes = candidates.filter(({ name }) => name === wanted.name);
  const otherKind = namesakes.find(({ namespace }) => namespace === wanted.namespace);
  if (otherKind !== undefined) return `did you mean ${otherKind.apiVersion} ${title(otherKind)}?`;
  const [elsewhere] = namesakes;
  if (elsewhere !== undefined) return `there is ${title(elsewhere)}, but both must be in one namespace`;
  const near = candidates.filter(({ namespace, kind }) => namespace === wanted.namespace && kind === wanted.kind);
  const renamed = near.find(({ name }) => name.includes(wanted.name));
  if (renamed !== undefined) {
    return `did you mean ${renamed.name}? If Kustomize renamed it, add the nameReference of docs/gitops.md#kustomize-and-helm; in a chart, use the template of its full name`;
  }
  const names = near.map(({ name }) => name);
  const close = suggestion(wanted.name, names);
  return close === undefined ? 'correct the reference, or add the workload' : `did you mean ${close}?`;
}

function whyUnread({ metadata }: ConfigMap, operatorNamespace: string): string | undefined {
  const label = metadata.labels?.[labels.defaults];
  if (label === 'true') return undefined;
  if (label !== undefined && label !== 'false') {
    return `it is not read, because its label ${labels.defaults} is ${JSON.stringify(label)}; write "true"`;
  }
  const isLayer = [configMaps.platform, configMaps.gates].some(({ name }) => name === metadata.name);
  if (!isLayer || metadata.namespace === operatorNamespace) return undefined;
  return `it is read only in the operator's namespace, ${operatorNamespace}; set metadata.namespace, or give --operator-namespace`;
}
