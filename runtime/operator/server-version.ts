/** Fetches the API server's version, reports one that is too old, and decides whether pods can have native sidecars. */

import { member } from '../encoding/json.ts';
import type { Transport } from '../engine/client/transport.ts';
import type { Log } from '../engine/types.ts';
import { type Clock, pause } from '../process/clock.ts';

export interface ServerVersion {
  /**
   * Whether the cluster supports native sidecars, which are init containers with `restartPolicy: Always`. Kubernetes
   * 1.29 and later do. This is true until the version is known.
   */
  readonly nativeSidecars: boolean;
  /** Set if the server is too old. The operator runs anyway, because without it every agent pod would be refused. */
  readonly problem: string | undefined;
  stop(): void;
}

/** The oldest supported minor version. It is the first that serves ValidatingAdmissionPolicy and match conditions. */
export const minSupportedMinor = 30;
export const firstWithNativeSidecars = 29;
const retryMs = 2_000;

/** Retries in the background until the server answers. Never throws. */
export function watchServerVersion(transport: Pick<Transport, 'request'>, clock: Clock, log: Log): ServerVersion {
  const stopping = new AbortController();
  let minor = Number.NaN;
  let problem: string | undefined;
  async function ask(): Promise<void> {
    while (!stopping.signal.aborted && Number.isNaN(minor)) {
      try {
        const version = await transport.request({ method: 'GET', path: '/version', signal: stopping.signal });
        minor = minorOf(String(member(version, 'gitVersion'))) ?? Number.parseInt(String(member(version, 'minor')), 10);
      } catch (error) {
        log.warn('the version of the API server cannot be read', { error });
      }
      if (Number.isNaN(minor)) await pause(clock, retryMs, stopping.signal);
    }
    if (Number.isNaN(minor) || minor >= minSupportedMinor) return;
    problem = `Kubernetes 1.${minor} has no admission policies, so anybody may set the operator's labels: upgrade the cluster to 1.${minSupportedMinor} or newer`;
    log.error('Kubernetes is too old', { fault: problem });
  }
  void ask();
  return {
    get nativeSidecars() {
      return Number.isNaN(minor) || minor >= firstWithNativeSidecars;
    },
    get problem() {
      return problem;
    },
    stop: () => stopping.abort(),
  };
}

/** Returns the minor number of a version, such as 34 for `v1.34.3-eks-1`. */
export function minorOf(version: string): number | undefined {
  const [, minor] = /^v1\.(\d+)\./.exec(version) ?? [];
  return minor === undefined ? undefined : Number(minor);
}
