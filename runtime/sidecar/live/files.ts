/**
 * Saves the state that the operator has sent as JSON files in the work directory. The directory survives a restart of
 * the container, so the new container can continue with the same state. It is deleted with the pod.
 */

import { readFileSync, renameSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import type { Static, TSchema } from 'typebox';
import { Check } from 'typebox/schema';
import { errorCode, sentenceOf } from '../../process/errors.ts';
import type { Log } from '../../process/types.ts';

/** A file in the work directory. Each part of the sidecar that saves state declares its own. */
export interface SavedFile<S extends TSchema> {
  /** The file's name without `.json`. */
  readonly name: string;
  readonly schema: S;
}

export interface Saved {
  read<S extends TSchema>(file: SavedFile<S>): Readonly<Static<S>> | 'none' | 'unreadable';
  /** Never throws, because a change stays in effect even if it cannot be saved. */
  write<S extends TSchema>(file: SavedFile<S>, state: Readonly<Static<S>>): void;
  /**
   * Describes a file that could not be written, for the health report. A restart of the container would lose that
   * change.
   */
  readonly problem: () => string | undefined;
}

/**
 * All I/O is synchronous, so that no other change can come between applying a change and saving it. This is cheap
 * because the directory is in memory.
 */
export function savedIn(folder: string, log: Log): Saved {
  const fileOf = (name: string): string => path.join(folder, `${name}.json`);
  const problems = new Map<string, string>();
  return {
    read: <S extends TSchema>({ name, schema }: SavedFile<S>) => {
      try {
        const state: unknown = JSON.parse(readFileSync(fileOf(name), 'utf8'));
        if (!Check(schema, state)) throw new Error('it has an unexpected format');
        return state as Static<S>;
      } catch (error) {
        if (errorCode(error) === 'ENOENT') return 'none';
        log.warn('a saved file cannot be read', { file: fileOf(name), error: sentenceOf(error) });
        return 'unreadable';
      }
    },
    write: ({ name }, state) => {
      const file = fileOf(name);
      try {
        writeFileSync(`${file}.new`, JSON.stringify(state), { mode: 0o600 });
        renameSync(`${file}.new`, file);
        problems.delete(name);
      } catch (error) {
        log.error('a change cannot be saved', { file, error: sentenceOf(error) });
        problems.set(name, `${file} cannot be written, so a restart would undo the last change: ${sentenceOf(error)}`);
      }
    },
    problem: () => [...problems.values()][0],
  };
}
