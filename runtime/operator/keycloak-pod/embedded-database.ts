/** Discards an embedded database whose first start was interrupted, since Keycloak cannot open half-created tables. */

import { readdir, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { embeddedDatabaseDir } from '../../api/bundled-keycloak.ts';
import type { Log } from '../../engine/types.ts';

/**
 * This file exists from before the database is created until the realm is prepared. Nobody can have used the database
 * in that time, so it is safe to discard.
 */
const marker = 'first-start-unfinished';

/**
 * Must be called before Keycloak starts. It marks a first start, or discards the database of a first start that was
 * interrupted.
 */
export async function beginEmbeddedDatabase(log: Log, dir = embeddedDatabaseDir): Promise<void> {
  const names = await readdir(dir);
  const files = names.filter((name) => name.endsWith('.db'));
  if (files.length === 0) return writeFile(join(dir, marker), '');
  if (!names.includes(marker)) return;
  log.warn('the first start of Keycloak was interrupted, so its database is created again');
  for (const name of files) await rm(join(dir, name));
}

/** Marks the first start as finished. It must be called before the pod becomes ready. */
export function keepEmbeddedDatabase(dir = embeddedDatabaseDir): Promise<void> {
  return rm(join(dir, marker), { force: true });
}
