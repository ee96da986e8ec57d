/** Keeps what is in force in the work directory, which outlives the container and not the pod. */

import { readFileSync, renameSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { type Static, Type } from 'typebox';
import { Check } from 'typebox/schema';
import type { Topic } from '../../api/sidecar-stream.ts';
import { errorCode, sentenceOf } from '../../process/errors.ts';
import type { Log } from '../../process/types.ts';

type Name = Topic | 'issuer-keys';

const schemas = {
  settings: Type.Object({ version: Type.String(), variables: Type.Record(Type.String(), Type.String()) }),
  quarantine: Type.Object({ reason: Type.Optional(Type.String()) }),
  'issuer-keys': Type.Object({ source: Type.String(), keySet: Type.String(), fetchedMs: Type.Number() }),
} satisfies Record<Name, unknown>;

export type SavedState<T extends Name> = Readonly<Static<(typeof schemas)[T]>>;

export interface Saved {
  read<T extends Name>(name: T): SavedState<T> | 'none' | 'unreadable';
  /** Never throws: a change is in force even if it cannot be saved. */
  write<T extends Name>(name: T, state: SavedState<T>): void;
  /** For the health report: why a restart of the container would lose a change. */
  readonly problem: () => string | undefined;
}

/** Synchronous, so that no other change comes between a swap and its record. The directory is in memory. */
export function savedIn(folder: string, log: Log): Saved {
  const fileOf = (name: Name): string => path.join(folder, `${name}.json`);
  const problems = new Map<Name, string>();
  return {
    read: <T extends Name>(name: T) => {
      try {
        const state: unknown = JSON.parse(readFileSync(fileOf(name), 'utf8'));
        if (!Check(schemas[name], state)) throw new Error('it has another format');
        return state as SavedState<T>;
      } catch (error) {
        if (errorCode(error) === 'ENOENT') return 'none';
        log.warn('a saved file cannot be read', { file: fileOf(name), error: sentenceOf(error) });
        return 'unreadable';
      }
    },
    write: (name, state) => {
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
