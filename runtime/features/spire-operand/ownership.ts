/** Who manages an operand, and which of its fields are somebody else's. */

import { annotations, labels, managedBy } from '../../api/names.ts';
import type { Operand } from './kinds.ts';

/** The tool or the other install that manages the object. Undefined if it is ours or nobody's. */
export function otherManager({ metadata }: Operand, operatorNamespace: string): string | undefined {
  const tool = metadata.labels?.[labels.managedBy] ?? managedBy;
  const install = metadata.annotations?.[annotations.operatorNamespace] ?? operatorNamespace;
  if (tool !== managedBy) return `${tool} (label ${labels.managedBy})`;
  if (install === operatorNamespace) return undefined;
  return `the operator in namespace ${install} (annotation ${annotations.operatorNamespace})`;
}

/** The Go operator sets the same label, on objects with the same fields. */
export function isAdopted({ metadata }: Operand): boolean {
  return metadata.labels?.[labels.managedBy] === managedBy;
}

/** The fields of `spec` that the object's annotation lists. */
export function leftAlone({ metadata }: Operand): readonly string[] {
  return metadata.annotations?.[annotations.leftAlone]?.match(/[^\s,]+/g) ?? [];
}
