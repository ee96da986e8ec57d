/** Reads the five operands. */

import { readable } from '../../api/readable.ts';
import type { ObserveContext, Reader } from '../../engine/types.ts';
import { byRole, operandKinds, operandName } from './kinds.ts';
import type { Operands } from './observed.ts';
import { operands } from './watches.ts';

const key = { name: operandName };

/** Undefined unless all five kinds are listed. */
export function cachedOperands(reader: Reader): Operands | undefined {
  const read = readable(() => byRole((role) => reader.get(operands[role], key)));
  return 'value' in read ? read.value : undefined;
}

/** Children are garbage-collected with the parent, and their watches may tell first. So a missing child needs a live parent. */
export async function readOperands({ reader, live }: ObserveContext): Promise<Operands | undefined> {
  const cached = cachedOperands(reader);
  if (cached?.parent === undefined || !Object.values(cached).includes(undefined)) return cached;
  return { ...cached, parent: await live.get(operandKinds.parent, key) };
}
