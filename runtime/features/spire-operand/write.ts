/** Plans the write that creates one SPIRE operand, adopts an existing one, or corrects its drift. */

import { annotations, fieldManagers, labels, managedBy } from '../../api/names.ts';
import { isEqualJson, isObject, type JsonRecord, member } from '../../encoding/json.ts';
import type { KubeEvent, Plan } from '../../engine/types.ts';
import { operandEvent } from './events.ts';
import { type Operand, operandKinds, operandName, type Role } from './kinds.ts';
import { isAdopted, leftAlone } from './ownership.ts';

export interface Wanted {
  readonly role: Role;
  readonly spec: JsonRecord;
  /** The spec as configured, before values are copied from other operands (see `copiedValues`). */
  readonly configured: JsonRecord;
  readonly immutable: readonly string[];
  readonly operatorNamespace: string;
}

export function creation({ role, spec, operatorNamespace }: Wanted): Plan {
  const kind = operandKinds[role];
  const metadata = { name: operandName, ...marks(operatorNamespace, []) };
  return {
    create: [{ kind, body: { apiVersion: kind.apiVersion, kind: kind.kind, metadata, spec } }],
    events: [operandEvent('Created', role, undefined, 'was created.')],
  };
}

/**
 * Returns the patch that adopts the operand or corrects its drift, or undefined if none is needed. On adoption, fields
 * that already have other values are kept and listed in an annotation.
 *
 * It is a merge patch, because server-side apply would remove a field once the user takes it over. The resourceVersion
 * keeps the patch from undoing a change that the cache has not seen yet.
 */
export function correction(wanted: Wanted, live: Operand): Plan | undefined {
  const { role, spec, configured, immutable, operatorNamespace } = wanted;
  const isSet = (field: string) => live.spec?.[field] !== undefined;
  const matches = (other: JsonRecord, field: string) => contains(live.spec?.[field], other[field]);
  const open = Object.keys(spec).filter(
    (field) => !leftAlone(live).includes(field) && !(immutable.includes(field) && isSet(field)),
  );
  const theirs = isAdopted(live)
    ? []
    : open.filter((field) => isSet(field) && !(matches(spec, field) && matches(configured, field)));
  const fields = open.filter((field) => !theirs.includes(field) && !matches(spec, field));
  const isMarked = isAdopted(live) && live.metadata.annotations?.[annotations.operatorNamespace] !== undefined;
  if (isMarked && fields.length === 0) return undefined;
  const { uid, resourceVersion } = live.metadata;
  const body = {
    metadata: {
      resourceVersion,
      ...marks(operatorNamespace, theirs.length === 0 ? [] : [...leftAlone(live), ...theirs]),
    },
    spec: Object.fromEntries(fields.map((field) => [field, spec[field]])),
  };
  const target = { kind: operandKinds[role], name: operandName, uid };
  const done =
    fields.length === 0 ? 'is now managed by rossoctl.' : `had ${paths(fields)} set by rossoctl. ${howToKeep}`;
  return {
    patch: [{ target, body, mayBeGone: true, fieldManager: fieldManagers.spireOperand }],
    events: [operandEvent('Updated', role, live, done), ...differs(role, live, theirs)],
  };
}

const howToKeep = `To keep a value of your own, list its field in the annotation ${annotations.leftAlone}.`;

function marks(operatorNamespace: string, theirs: readonly string[]) {
  const listed: Readonly<Record<string, string>> =
    theirs.length === 0 ? {} : { [annotations.leftAlone]: theirs.join(',') };
  return {
    labels: { [labels.managedBy]: managedBy },
    annotations: { [annotations.operatorNamespace]: operatorNamespace, ...listed },
  };
}

/** Whether `live` has every value of `wanted`. It may have additional fields. */
function contains(live: unknown, wanted: unknown): boolean {
  if (!isObject(wanted)) return isEqualJson(live, wanted);
  return Object.entries(wanted).every(([key, value]) => contains(member(live, key), value));
}

/**
 * Reports the fields that were kept on adoption. The event shows no values, because a datastore's connection string may
 * contain a password.
 */
function differs(role: Role, live: Operand, theirs: readonly string[]): readonly KubeEvent[] {
  if (theirs.length === 0) return [];
  const note = `keeps its own ${paths(theirs)}. To hand a field over, remove it from the annotation ${annotations.leftAlone}.`;
  return [operandEvent('OperandDiffers', role, live, note)];
}

const paths = (fields: readonly string[]) => fields.map((field) => `spec.${field}`).join(', ');
