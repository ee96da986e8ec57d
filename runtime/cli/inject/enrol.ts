/**
 * Simulates enrolment for `rossoctl inject`: labels a workload as the controller would, and injects its pod template as
 * the webhook would inject its pods.
 */

import type { AgentRuntime } from '../../api/agent-runtime.ts';
import type { Pod, PodTemplate } from '../../api/kubernetes.ts';
import { labels } from '../../api/names.ts';
import { groupOf } from '../../api/target-ref.ts';
import type { Layers } from '../../config/layers.ts';
import { workloadHash } from '../../config/merge-cache.ts';
import { isObject, member } from '../../encoding/json.ts';
import { mergePatched } from '../../encoding/merge-patch.ts';
import type { KubeObject } from '../../engine/types.ts';
import { podOwner } from '../../features/injection/gather.ts';
import { judge } from '../../features/injection/judge.ts';
import { templateMalformation } from '../../features/injection/shape.ts';
import { enrolmentPatch, takesManagedBy } from '../../workload/enrolment.ts';
import { rowOf, type WorkloadRow } from '../../workload/kinds.ts';
import { type Owner, ownerOf } from '../../workload/owner.ts';
import { workloadOf } from '../../workload/workload.ts';
import { CliError } from '../cli-error.ts';
import type { NamespacedObject } from '../offline/cluster-state.ts';
import type { OfflineCluster } from '../offline/offline-snapshot.ts';
import { type InjectionResult, injectionResultOf, subjectName } from '../offline/result.ts';

/**
 * Enrols and injects a workload if an AgentRuntime targets it. Throws `CliError` for a template that the API server
 * would reject.
 */
export function enrolledAndInjected(placed: NamespacedObject, cluster: OfflineCluster): InjectionResult {
  const { object, namespace, document } = placed;
  const subject = subjectName(object.kind, namespace, object.metadata);
  const row = rowOf(object);
  const path = row?.templatePath ?? ['spec', 'template'];
  const problem = templateMalformation(member(object, ...path), path.join('.'));
  if (problem !== undefined) throw new CliError(`${document.origin}: ${subject}: ${problem}`);
  const owner = ownerOfPods(object, namespace);
  const runtime = cluster.runtimeFor(owner, namespace);
  const layers = cluster.layers(namespace);
  const unchanged = (reason: string, note: string) => {
    const steps = [{ step: 'AgentRuntime', passed: false, reason: note }];
    return injectionResultOf(subject, { decision: { kind: 'allow', reason, note }, steps }, layers, object);
  };
  if (runtime === undefined) {
    const note = `no AgentRuntime among the documents targets ${subject}; it is printed unchanged`;
    return unchanged('NoAgentRuntime', note);
  }
  if (row !== undefined && cannotBeLabelled(object, row)) {
    const note = `the pod template of ${subject} cannot be labelled any more: delete it and create it anew, now that its AgentRuntime is there`;
    return unchanged('TargetImmutable', note);
  }
  const enrolled = row === undefined ? object : enrol(object, row, runtime, layers);
  const template = member(enrolled, ...path) as PodTemplate;
  const metadata = { ...template.metadata, generateName: `${object.metadata.name ?? ''}-`, namespace };
  const pod = { apiVersion: 'v1', kind: 'Pod', metadata, spec: template.spec };
  const snapshot = cluster.snapshot({ operation: 'CREATE', namespace, object: pod });
  const judgement = judge({ ...snapshot, owner: podOwner(owner), runtime });
  const { decision } = judgement;
  const printed = decision.kind === 'mutate' ? replaced(enrolled, path, injected(template, decision.object)) : enrolled;
  return injectionResultOf(subject, judgement, layers, printed);
}

/** Returns the owner that the webhook would find for this workload's pods. */
export function ownerOfPods(object: KubeObject, namespace: string): Owner {
  const { kind, apiVersion, metadata } = object;
  if (kind !== 'ReplicaSet' && kind !== 'Job')
    return { kind, group: groupOf(apiVersion), name: metadata.name ?? '', via: 'itself' };
  const reference = { apiVersion, kind, name: metadata.name ?? '', uid: metadata.uid ?? '', controller: true };
  const pod = { apiVersion: 'v1', kind: 'Pod', metadata: { namespace, ownerReferences: [reference] } };
  return ownerOf(pod, (_, name) => (name === metadata.name ? object : undefined));
}

/** Whether the template is immutable and unlabelled. A workload without a uid is new, and is labelled on creation. */
function cannotBeLabelled(object: KubeObject, row: WorkloadRow): boolean {
  if (object.metadata.uid === undefined || row.canLabelTemplate(object)) return false;
  return row.template(object)?.metadata?.labels?.[labels.type] === undefined;
}

/** Adds our labels and hash as the operator does. */
function enrol(object: KubeObject, row: WorkloadRow, runtime: AgentRuntime, layers: Layers): KubeObject {
  const { type } = runtime.spec;
  const managedBy = takesManagedBy(workloadOf(row, object));
  return mergePatched(object, enrolmentPatch(row, { type, configHash: workloadHash(layers, runtime), managedBy }));
}

/** Copies the injected annotations and spec back to the template, without the pod's temporary name. */
function injected(template: PodTemplate, { metadata: { annotations }, spec }: Pod): PodTemplate {
  return { ...template, metadata: { ...template.metadata, annotations }, spec };
}

/** Returns a copy of the object with `value` at the path. Everything outside the path is shared with the original. */
function replaced<T extends object>(object: T, [step, ...rest]: readonly string[], value: unknown): T {
  if (step === undefined) return value as T;
  const below = (object as Readonly<Record<string, unknown>>)[step];
  return { ...object, [step]: rest.length === 0 ? value : replaced(isObject(below) ? below : {}, rest, value) };
}
