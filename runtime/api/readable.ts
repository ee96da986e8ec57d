/**
 * Reading from the cache throws if the watch is not synced or is forbidden. These helpers turn that error into a value,
 * so that a controller can report it and continue.
 */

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

/**
 * Like `readable`, but returns undefined if the cache cannot be read, for example because the namespace is not watched
 * or is forbidden.
 */
export function known<T>(read: () => T): T | undefined {
  const result = readable(read);
  return 'value' in result ? result.value : undefined;
}
