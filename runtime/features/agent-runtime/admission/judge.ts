/**
 * Decides how the workload webhook answers. It enrols a workload as it is created and keeps it enrolled through
 * updates, so that none of its pods starts without sidecars.
 */

import { isDeepStrictEqual } from 'node:util';
import { type AgentRuntime, agentTypes } from '../../../api/agent-runtime.ts';
import { annotations, labels } from '../../../api/names.ts';
import { mergePatched } from '../../../encoding/merge-patch.ts';
import type { AdmissionDecision, KubeObject } from '../../../engine/types.ts';
import {
  type Enrolment,
  enrolled,
  enrolmentPatch,
  releaseEnrolment,
  takesManagedBy,
  withoutTemplateGate,
} from '../../../workload/enrolment.ts';
import { hasGatedTemplate } from '../../../workload/scheduling-gate.ts';
import { strayNote } from '../../../workload/stray.ts';
import { type Workload, workloadOf } from '../../../workload/workload.ts';
import { quarantineBypass } from './quarantine.ts';

/** The reasons of a decision. They are metric labels, so the set must stay small. */
export type Reason =
  | 'Enrolled'
  | 'NotEnrolled'
  | 'AlreadyInjected'
  | 'NoAgentRuntime'
  | 'LabelledByHand'
  | 'FinalizerSet'
  | 'NotWatched'
  | 'Quarantined'
  | 'NotAWorkload';

export interface WorkloadRequest {
  /** The object in the request. */
  readonly workload: Workload;
  /** The stored object. It is undefined on CREATE. */
  readonly before: Workload | undefined;
  readonly enrolledBy: EnrolledBy | undefined;
  /** The reason of the workload's quarantine, if it is quarantined. */
  readonly quarantine?: string | undefined;
}

/** The AgentRuntime that names the workload. */
export interface EnrolledBy {
  readonly runtime: AgentRuntime;
  /** The hash of the current configuration. */
  readonly configHash: string;
  /** Why new pods of the workload are certain to be refused. */
  readonly refusal: string | undefined;
}

/**
 * Only a quarantine can cause a denial here. The admission policy `agent-label-protection` runs afterwards and rejects
 * any false label that this webhook leaves in place.
 */
export function judge(request: WorkloadRequest): AdmissionDecision {
  const { workload, before, enrolledBy, quarantine } = request;
  if (quarantine === undefined) return judgeEnrolment(request);
  const closed = `${workload.ref.kind} ${workload.name} is in quarantine`;
  const why = quarantineBypass(workload, before, enrolledBy !== undefined);
  if (why !== undefined) {
    const note = `${closed}, and ${why}. Wait until rossoctl release opens it. The reason of the quarantine: ${quarantine}`;
    return { kind: 'deny', reason: 'Quarantined', note };
  }
  const isKept = enrolledBy === undefined && before !== undefined;
  return isKept ? unchanged('Quarantined', `${closed} and stays enrolled`) : judgeEnrolment(request);
}

function judgeEnrolment({ workload: given, before: stored, enrolledBy }: WorkloadRequest): AdmissionDecision {
  const workload = stored === undefined ? asNew(given) : withStoredRecord(withStoredGate(given, stored), stored);
  const before = stored !== undefined && hasHash(stored) ? stored : undefined;
  if (before === undefined && stored !== undefined && !hasHash(workload)) {
    return unchanged('NotEnrolled', 'the workload already exists, so the controller enrols it');
  }
  if (before === undefined && isPrinted(workload)) {
    return unchanged('AlreadyInjected', 'the template is the output of rossoctl inject');
  }
  return enrolledBy === undefined
    ? (awaiting(workload, before) ?? released(workload, before))
    : retained(workload, before, enrolledBy);
}

/** Handles a workload that an AgentRuntime names, by writing the labels and the hash into the object. */
function retained(workload: Workload, before: Workload | undefined, by: EnrolledBy): AdmissionDecision {
  const wanted = wantedOf(workload, before, by);
  const note = `AgentRuntime ${by.runtime.metadata.name ?? ''} says ${wanted.type}`;
  if (isByHand(workload, before, wanted.type)) {
    return { ...unchanged('LabelledByHand', note), warnings: [`${note}: leave the label ${labels.type} out`] };
  }
  const corrected = typesOn(workload).find((type) => type !== wanted.type);
  return {
    kind: 'mutate',
    reason: 'Enrolled',
    note,
    object: mergePatched(withStoredVerifiedLabel(workload, before), enrolmentPatch(workload.row, wanted)),
    warnings: [
      ...(corrected === undefined ? [] : [`the label ${labels.type} is ${wanted.type}, not ${corrected}: ${note}`]),
      ...(before === undefined && by.refusal !== undefined ? [by.refusal] : []),
    ],
  };
}

/** Treats the template as writable. A Job's template becomes immutable only after the Job is created. */
function asNew(workload: Workload): Workload {
  return { ...workload, row: { ...workload.row, canLabelTemplate: () => true } };
}

/**
 * Drops the scheduling gate from an update of a Job that started without one. Its template is immutable, so the API
 * server would reject the update.
 */
function withStoredGate(workload: Workload, stored: Workload): Workload {
  const isFixed = !stored.row.canLabelTemplate(stored.object) && !hasGatedTemplate(stored);
  return isFixed ? workloadOf(workload.row, withoutTemplateGate(workload)) : workload;
}

/** Restores the record of a quarantine, which `kubectl replace` would drop. Only the operator may remove it. */
function withStoredRecord(workload: Workload, stored: Workload): Workload {
  const record = stored.object.metadata.annotations?.[annotations.quarantine];
  if (record === undefined) return workload;
  const metadata = { annotations: { [annotations.quarantine]: record } };
  return workloadOf(workload.row, mergePatched(workload.object, { metadata }));
}

const noRuntimeNote = 'no AgentRuntime names the workload';

export function unchanged(reason: Reason, note: string): AdmissionDecision {
  return { kind: 'allow', reason, note };
}

/** Only the operator writes the hash, so exports and backups of enrolled workloads have it and hand-written manifests do not. */
function hasHash(workload: Workload): boolean {
  return enrolled(workload).configHash !== undefined;
}

/** Whether the template is the output of `rossoctl inject`, which already contains the sidecars. */
function isPrinted(workload: Workload): boolean {
  return hasHash(workload) && annotations.injected in workload.templateAnnotations;
}

function typesOn({ labels: own, templateLabels }: Workload): readonly string[] {
  return [own[labels.type], templateLabels[labels.type]].filter((type) => type !== undefined);
}

/**
 * An enrolled workload keeps its type and hash, because the controller decides when pods restart. If the update replaces the pods
 * anyway, it gets the current hash, which saves a second restart.
 */
function wantedOf(workload: Workload, before: Workload | undefined, { runtime, configHash }: EnrolledBy): Enrolment {
  const { type } = runtime.spec;
  const managedBy = takesManagedBy(workload);
  const was = before === undefined ? undefined : enrolled(before);
  const storedType = agentTypes.find((each) => each === was?.type);
  if (before === undefined || storedType === undefined || was?.configHash === undefined) {
    return { type, configHash, managedBy };
  }
  const retained = { type: storedType, configHash: was.configHash, managedBy };
  const object = mergePatched(workload.object, enrolmentPatch(workload.row, retained));
  const isRestart = !isDeepStrictEqual(workload.row.template(object), before.row.template(before.object));
  return isRestart && storedType === type ? { ...retained, configHash } : retained;
}

/**
 * Whether a person wrote a type label that disagrees with the AgentRuntime. A label that comes from an export does not
 * count.
 */
function isByHand(workload: Workload, before: Workload | undefined, type: string): boolean {
  if (before === undefined) return !hasHash(workload) && typesOn(workload).some((each) => each !== type);
  const own = workload.labels[labels.type];
  return own !== undefined && own !== type && own !== before.labels[labels.type];
}

/**
 * An exported manifest also contains the label that marks a verified signature. Only the operator may set that label,
 * so the stored value is restored.
 */
function withStoredVerifiedLabel(workload: Workload, before: Workload | undefined): KubeObject {
  const label = labels.signatureVerified;
  if (!hasHash(workload) || workload.labels[label] === undefined) return workload.object;
  return mergePatched(workload.object, { metadata: { labels: { [label]: before?.labels[label] ?? null } } });
}

/**
 * Keeps the enrolment of a workload that no AgentRuntime names, both when an export is restored and when a plain
 * manifest replaces the stored object. Returns undefined if there is no complete enrolment to keep. This is how a
 * person ends an enrolment: by removing the workload's own type label.
 */
function awaiting(workload: Workload, before: Workload | undefined): AdmissionDecision | undefined {
  const source = hasHash(workload) ? workload : before;
  if (source === undefined) return undefined;
  const { type: label, configHash, complete } = enrolled(source);
  const type = agentTypes.find((each) => each === label);
  if (!complete || type === undefined || configHash === undefined) return undefined;
  const kept = enrolmentPatch(workload.row, { type, configHash, managedBy: false });
  return {
    kind: 'mutate',
    reason: 'NoAgentRuntime',
    note: noRuntimeNote,
    object: mergePatched(withStoredVerifiedLabel(workload, before), kept),
    warnings: [strayNote(workload.namespace, workload.ref)],
  };
}

/** Removes what is left of an incomplete enrolment from a workload that no AgentRuntime names. */
function released(workload: Workload, before: Workload | undefined): AdmissionDecision {
  const patch = hasHash(workload) ? releaseEnrolment(workload) : undefined;
  if (patch === undefined) return unchanged('NoAgentRuntime', noRuntimeNote);
  const { kind, name } = workload.ref;
  const meanwhile = hasGatedTemplate(workload) ? 'its new pods do not start' : 'its pods start without sidecars';
  return {
    kind: 'mutate',
    reason: 'NoAgentRuntime',
    note: noRuntimeNote,
    object: mergePatched(withStoredVerifiedLabel(workload, before), patch.body),
    warnings: [
      `no AgentRuntime names ${kind} ${name}, so it is not enrolled and ${meanwhile}; it is enrolled as soon as there is one`,
    ],
  };
}
