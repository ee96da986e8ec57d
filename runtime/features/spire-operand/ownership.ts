/**
 * Reads the label and annotations that say which tool manages a SPIRE operand, and which of its fields the operator
 * must not change.
 */

import { annotations, labels, managedBy } from '../../api/names.ts';
import type { Operand } from './kinds.ts';

/**
 * Names the other tool or install that manages the object. Returns undefined if this install manages it, or if it is
 * unmanaged.
 */
export function otherManager({ metadata }: Operand, operatorNamespace: string): string | undefined {
  const tool = metadata.labels?.[labels.managedBy] ?? managedBy;
  const install = metadata.annotations?.[annotations.operatorNamespace] ?? operatorNamespace;
  if (tool !== managedBy) return `${tool} (label ${labels.managedBy})`;
  if (install === operatorNamespace) return undefined;
  return `the operator in namespace ${install} (annotation ${annotations.operatorNamespace})`;
}

/**
 * Whether the object is labelled as managed by rossoctl. The Go implementation of the operator sets the same label and
 * the same fields, so its objects count too.
 */
export function isAdopted({ metadata }: Operand): boolean {
  return metadata.labels?.[labels.managedBy] === managedBy;
}

/** Returns the fields of `spec` that the operator must not change, which are listed in an annotation on the object. */
export function leftAlone({ metadata }: Operand): readonly string[] {
  return metadata.annotations?.[annotations.leftAlone]?.match(/[^\s,]+/g) ?? [];
}
