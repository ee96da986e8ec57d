/**
 * Saves the issuer's current keys to a file, so that a container that restarts while the issuer is down can still
 * verify tokens.
 */

import { Type } from 'typebox';
import type { Clock } from '../../process/clock.ts';
import type { KeyStore } from '../traffic.ts';
import type { Saved } from './files.ts';

const keysFile = {
  name: 'issuer-keys',
  schema: Type.Object({ source: Type.String(), keySet: Type.String(), fetchedMs: Type.Number() }),
};

/** The file records the wall-clock time of the fetch, because the monotonic clock restarts with the process. */
export function keyStoreIn(saved: Saved, clock: Pick<Clock, 'now'>): KeyStore {
  return {
    read: () => {
      const stored = saved.read(keysFile);
      if (typeof stored !== 'object') return undefined;
      const { source, keySet, fetchedMs } = stored;
      return { source, keySet, ageMs: clock.now().getTime() - fetchedMs };
    },
    write: ({ source, keySet, ageMs }) =>
      saved.write(keysFile, { source, keySet, fetchedMs: clock.now().getTime() - ageMs }),
  };
}
