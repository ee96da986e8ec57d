/**
 * The program of the `spiffe-helper` container. It keeps the pod's SPIFFE identity in files for the application, and
 * serves health and metrics.
 */

import type { Log } from '../process/types.ts';
import { openStatus, type Running } from './running.ts';
import type { HelperSettings } from './settings.ts';
import { runSpiffeHelper } from './spiffe/helper.ts';

/** Runs until it is stopped. The files are not removed then, because they are valid until the identity expires. */
export async function startHelper(settings: HelperSettings, log: Log): Promise<Running> {
  const status = await openStatus(settings.healthPort);
  const stopping = new AbortController();
  const { spiffe, pod, directory, audiences } = settings;
  const running = runSpiffeHelper({ ...spiffe, pod, directory, audiences }, { log, ...status }, stopping.signal);
  status.begun();
  return {
    // The helper never fails. If the SPIRE agent is unavailable, it waits.
    failed: new Promise(() => undefined),
    stop: async () => {
      stopping.abort();
      await running;
      await status.close();
    },
  };
}
