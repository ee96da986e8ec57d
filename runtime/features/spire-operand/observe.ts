/** Reads the five SPIRE operands (see `kinds.ts`) for the controller and its gauge. */

import { readable } from '../../api/readable.ts';
import type { ObserveContext, Reader } from '../../engine/types.ts';
import { byRole, operandKinds, operandName } from './kinds.ts';
import type { Operands } from './observed.ts';
import { operands } from './watches.ts';

const key = { name: operandName };

/** Returns the operands from the cache, or undefined until the watches on all five kinds have synced. */
export function cachedOperands(reader: Reader): Operands | undefined {
  const read = readable(() => byRole((role) => reader.get(operands[role], key)));
  return 'value' in read ? read.value : undefined;
}

/**
 * Like `cachedOperands`, but reads the parent from the API server if a child is missing. Deleting the parent also
 * deletes its children, and a child's watch may report that first. The child must not be created again in that case.
 */
export async function readOperands({ reader, live }: ObserveContext): Promise<Operands | undefined> {
  const cached = cachedOperands(reader);
  if (cached?.parent === undefined || !Object.values(cached).includes(undefined)) return cached;
  return { ...cached, parent: await live.get(operandKinds.parent, key) };
}
