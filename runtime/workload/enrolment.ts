/**
 * Defines the labels and the hash that enrol a workload, and builds the patches that add and remove them. In this file,
 * to release a workload means to remove its enrolment.
 */

import { annotations, labels, managedBy } from '../api/names.ts';
import { withoutUndefined } from '../encoding/json.ts';
import { mergePatched } from '../encoding/merge-patch.ts';
import type { Fragment, KubeObject, MergePatch } from '../engine/types.ts';
import type { WorkloadRow } from './kinds.ts';
import { gateRemoval, hasGatedTemplate } from './scheduling-gate.ts';
import { selectorOf } from './selector.ts';
import type { Workload } from './workload.ts';

export interface Enrolment {
  readonly type: 'agent' | 'tool';
  /** The hash of the configuration, as 64 hex characters. */
  readonly configHash: string;
  /** Whether to set the operator's managed-by label. See `takesManagedBy`. */
  readonly managedBy: boolean;
}

/** The enrolment fields that a workload has now. */
export interface Enrolled {
  /** The type label on the template, which new pods get. */
  readonly type?: string;
  readonly configHash?: string;
  /** The workload and its template have the same type label, and the template has a hash. */
  readonly complete: boolean;
}

/**
 * Returns the server-side apply body with the labels and the hash. It includes the uid, so it can neither create a
 * workload nor change a recreated one.
 */
export function enrolment(workload: Workload, facts: Enrolment): Fragment {
  const { kind } = workload.row.watch;
  const { namespace, name, uid } = workload;
  const { metadata, ...stated } = enrolmentPatch(workload.row, facts);
  const body: KubeObject = {
    apiVersion: kind.apiVersion,
    kind: kind.kind,
    metadata: { namespace, name, uid, ...metadata },
    ...stated,
  };
  return { kind, body: body as Fragment['body'] };
}

/** Returns the enrolment fields as a merge patch. */
export function enrolmentPatch(row: WorkloadRow, { type, configHash, managedBy: isManaged }: Enrolment) {
  const template = {
    metadata: { labels: { [labels.type]: type }, annotations: { [annotations.configHash]: configHash } },
  };
  return {
    metadata: { labels: { [labels.type]: type, ...(isManaged ? { [labels.managedBy]: managedBy } : {}) } },
    ...nested(row.templatePath, template),
  };
}

/**
 * Returns the patch that removes the enrolment fields, or undefined if the workload has none. The managed-by label is
 * removed only if it is the operator's. The patch leaves alone the template of a started Job and a type label that the
 * selector needs, so the API server never rejects it.
 *
 * With `removesGate` it also removes the scheduling gate, so that pods run without sidecars. Only `deliberateRelease`
 * should do that.
 */
export function releaseEnrolment(workload: Workload, { removesGate = false } = {}): MergePatch | undefined {
  const removal = (from: Workload['labels'], key: string) => (from[key] === undefined ? {} : { [key]: null });
  const metadataLabels = {
    ...removal(workload.labels, labels.type),
    ...(takesManagedBy(workload) ? removal(workload.labels, labels.managedBy) : {}),
  };
  const mayTouchTemplate = workload.row.canLabelTemplate(workload.object);
  const mayTouchType = mayTouchTemplate && !selectsByType(workload);
  const templateLabels = mayTouchType ? removal(workload.templateLabels, labels.type) : {};
  const templateAnnotations = mayTouchTemplate ? removal(workload.templateAnnotations, annotations.configHash) : {};
  const body = {
    ...nested(['metadata', 'labels'], metadataLabels),
    ...nested(workload.row.templatePath, {
      ...nested(['metadata'], {
        ...nested(['labels'], templateLabels),
        ...nested(['annotations'], templateAnnotations),
      }),
      ...nested(['spec'], removesGate && mayTouchTemplate ? templateGateRemoval(workload) : {}),
    }),
  };
  if (Object.keys(body).length === 0) return undefined;
  const { namespace, name, uid } = workload;
  return { target: { kind: workload.row.watch.kind, namespace, name, uid }, body };
}

/**
 * Returns the patches for a workload whose AgentRuntime is deleted or whose platform is uninstalled. Its pods then run
 * without sidecars.
 */
export function deliberateRelease(workload: Workload): readonly MergePatch[] {
  const release = releaseEnrolment(workload, { removesGate: true });
  const [target, body] = [{ kind: workload.row.watch.kind, ...workload.key, uid: workload.uid }, resumption(workload)];
  return [...(release === undefined ? [] : [release]), ...(Object.keys(body).length === 0 ? [] : [{ target, body }])];
}

/**
 * Returns a merge patch that resumes a Job that the operator has suspended. The patch is empty for any other workload.
 */
export function resumption({ row, object }: Workload): MergePatch['body'] {
  if (row.kind !== 'Job' || object.metadata.annotations?.[annotations.suspended] === undefined) return {};
  return { metadata: { annotations: { [annotations.suspended]: null } }, spec: { suspend: false } };
}

/** The workload's object without the scheduling gate in its template. */
export function withoutTemplateGate(workload: Workload): KubeObject {
  return mergePatched(workload.object, nested([...workload.row.templatePath, 'spec'], templateGateRemoval(workload)));
}

function templateGateRemoval(workload: Workload): MergePatch['body'] {
  return hasGatedTemplate(workload) ? gateRemoval(workload.row.template(workload.object)?.spec) : {};
}

/**
 * Whether the workload's selector uses the type label. A selector is immutable, so the API server would reject a
 * template without that label.
 */
export function selectsByType(workload: Workload): boolean {
  const selector = selectorOf(workload);
  const isInExpressions = selector.matchExpressions?.some(({ key }) => key === labels.type) === true;
  return isInExpressions || selector.matchLabels?.[labels.type] !== undefined;
}

/**
 * The operator sets managed-by only if the label is absent or already its own. It never takes the label from a tool
 * such as Helm or Pulumi.
 */
export function takesManagedBy(workload: Workload): boolean {
  const current = workload.labels[labels.managedBy];
  return current === undefined || current === managedBy;
}

export function enrolled(workload: Workload): Enrolled {
  const type = workload.templateLabels[labels.type];
  const configHash = workload.templateAnnotations[annotations.configHash];
  const complete = type !== undefined && configHash !== undefined && workload.labels[labels.type] === type;
  return { ...withoutUndefined({ type, configHash }), complete };
}

/** Wraps `value` in nested objects along `path`. Returns an empty object if `value` is empty. */
function nested(path: readonly string[], value: Readonly<Record<string, unknown>>): Readonly<Record<string, unknown>> {
  if (Object.keys(value).length === 0) return {};
  return path.reduceRight<Readonly<Record<string, unknown>>>((inner, step) => ({ [step]: inner }), value);
}
