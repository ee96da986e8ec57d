/** Reads an object's `managedFields` to find out which tool last changed it. */

import type { ManagedFields } from '../engine/types.ts';

/**
 * Returns the field manager that last wrote the object itself. Writes to a subresource, such as the status, are
 * ignored.
 */
export function lastManager(entries: readonly ManagedFields[]): string | undefined {
  return entries
    .filter(({ subresource }) => (subresource ?? '') === '')
    .sort((a, b) => (a.time ?? '').localeCompare(b.time ?? ''))
    .at(-1)?.manager;
}
