/** Locates the per-user cache that holds the lab's binaries and the Envoy for locally built images. */

import { homedir } from 'node:os';
import path from 'node:path';

/** Returns the path of the cache folder, which may not exist yet. */
export function cacheDir(): string {
  const { XDG_CACHE_HOME: userCache } = process.env;
  return path.join(userCache ? userCache : path.join(homedir(), '.cache'), 'rossoctl', 'lab');
}
