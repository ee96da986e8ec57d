/** Turns an unsynced or forbidden watch into a value, so that a controller can report it and continue. */

export type Readable<T> = { readonly value: T } | { readonly unreadable: string };

/** Catches `NotSynced` from `read`. Other errors propagate. */
export function readable<T>(read: () => T): Readable<T> {
  try {
    return { value: read() };
  } catch (error) {
    if (!(error instanceof Error && 'code' in error && error.code === 'NOT_SYNCED')) throw error;
    return { unreadable: error.message };
  }
}

/** Undefined also if the namespace is not watched or may not be read. */
export function known<T>(read: () => T): T | undefined {
  const result = readable(read);
  return 'value' in result ? result.value : undefined;
}
