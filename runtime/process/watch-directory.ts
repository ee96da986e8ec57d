/** Reports possible changes in a directory, using file system events and polling as a fallback. */

import { type FSWatcher, watch } from 'node:fs';

export interface WatchDirectoryOptions {
  /** Events within this interval are merged. Default 100. */
  readonly debounceMs?: number;
  /** The polling interval. Default 60,000. */
  readonly pollMs?: number;
}

/**
 * Calls `changed` after each change and at each poll, and returns the function that stops watching. The directory need
 * not exist yet.
 *
 * It watches the directory instead of its files, because the kubelet updates a mounted ConfigMap or Secret by swapping
 * the symbolic link `..data`.
 */
export function watchDirectory(
  directory: string,
  changed: () => void,
  options: WatchDirectoryOptions = {},
): () => void {
  const { debounceMs = 100, pollMs = 60_000 } = options;
  let watcher: FSWatcher | undefined;
  let settling: NodeJS.Timeout | undefined;

  const onEvent = (): void => {
    clearTimeout(settling);
    settling = setTimeout(changed, debounceMs).unref();
  };
  const unwatch = (): void => {
    watcher?.close();
    watcher = undefined;
  };
  const ensureWatching = (): void => {
    if (watcher !== undefined) return;
    try {
      watcher = watch(directory, { persistent: false }, onEvent);
      watcher.on('error', unwatch);
    } catch {
      // The directory is missing or inotify watches are exhausted. The next poll tries again.
      watcher = undefined;
    }
  };

  ensureWatching();
  const poll = setInterval(() => {
    unwatch();
    ensureWatching();
    changed();
  }, pollMs).unref();
  return () => {
    clearInterval(poll);
    clearTimeout(settling);
    unwatch();
  };
}
