/**
 * Monitors the bundled Keycloak from a container in the same pod. It decides when the realm must be prepared again,
 * whether the pod is ready, and whether Keycloak must be restarted. `realm.ts` sends the requests.
 */

import type { Clock, Log } from '../../engine/types.ts';
import { ProviderError } from '../../oauth/admin-session.ts';
import { sentenceOf } from '../../process/errors.ts';

/** The result of one attempt to prepare the realm. */
export interface Preparation {
  /** Whether the realm can serve logins, which it may do despite a problem. */
  readonly isUsable: boolean;
  readonly isChanged: boolean;
  /** What a person must fix. Empty if there is no problem. */
  readonly problem: string;
}

/** The monitor's access to Keycloak and to the cluster. */
export interface MonitoredRealm {
  /**
   * Resolves to `down` if no process listens, `silent` if the health check times out, and `busy` if Keycloak is
   * starting or cannot reach its database.
   */
  serverState(): Promise<'down' | 'silent' | 'busy' | 'up'>;
  /** Sends one cheap request that reads the database. Resolves to false if the realm is gone. */
  exists(): Promise<boolean>;
  prepare(): Promise<Preparation>;
  /** Resolves to the reason why Keycloak refuses the cluster's tokens, or to an empty string if it accepts them. */
  trustProblem(): Promise<string>;
  /** Sets one key of the status ConfigMap, which the operator and the command line read. */
  publish(key: 'preparedAt' | 'problem', value: string): Promise<void>;
}

export interface RealmMonitor {
  /** Checks once, and resolves to the milliseconds until the next check. It never rejects. */
  check(): Promise<number>;
  isReady(): boolean;
  needsRestart(): boolean;
}

const waitMs = { starting: 500, unusable: 2_000, usable: 5_000 } as const;
/** How often the whole realm is compared with what it should be. */
const surveyMs = { healthy: 300_000, withProblem: 15_000 } as const;
/** Keycloak creates its tables only when it starts, so it is restarted after this many server errors in a row. */
const maxServerErrors = 5;
/** Keycloak is also restarted if its health check has timed out for this long. */
const maxSilenceMs = 120_000;

export function createRealmMonitor(
  realm: MonitoredRealm,
  log: Log,
  clock: Pick<Clock, 'now' | 'monotonicMs'>,
): RealmMonitor {
  let isReady = false;
  let serverErrors = 0;
  let silentSinceMs: number | undefined;
  let surveyDueMs = 0;
  let mustPublish = false;
  /**
   * The last published problem. Undefined until the problem that an earlier pod may have published has been cleared.
   */
  let reported: string | undefined;

  async function prepare(): Promise<void> {
    surveyDueMs = 0;
    const { isUsable, isChanged, problem } = await realm.prepare();
    mustPublish ||= isUsable && (isChanged || !isReady);
    isReady = isUsable;
    if (mustPublish) {
      log.info('the realm is ready');
      await realm.publish('preparedAt', clock.now().toISOString());
      mustPublish = false;
    }
    const found = problem === '' ? await realm.trustProblem() : problem;
    if (found !== reported && found !== '') log.warn('the realm has a problem', { problem: found });
    // Publish even an unchanged value, because a replica that has since stopped may have overwritten it.
    await realm.publish('problem', found);
    reported = found;
    surveyDueMs = clock.monotonicMs() + (found === '' ? surveyMs.healthy : surveyMs.withProblem);
  }

  async function checkOnce(): Promise<number> {
    if (reported === undefined) {
      reported = '';
      await realm.publish('problem', '');
    }
    const state = await realm.serverState();
    silentSinceMs = state === 'silent' ? (silentSinceMs ?? clock.monotonicMs()) : undefined;
    if (state === 'down') [isReady, serverErrors] = [false, 0];
    if (state === 'busy' && serverErrors < maxServerErrors) serverErrors = 0;
    if (state !== 'up' || serverErrors >= maxServerErrors) return waitMs.starting;
    if (isReady && !(await realm.exists())) isReady = false;
    if (!isReady || clock.monotonicMs() >= surveyDueMs) await prepare();
    serverErrors = 0;
    return isReady ? waitMs.usable : waitMs.unusable;
  }

  return {
    check: () =>
      checkOnce().catch((error: unknown) => {
        serverErrors = error instanceof ProviderError && error.status === 500 ? serverErrors + 1 : 0;
        const operation = error instanceof ProviderError ? { operation: error.operation } : {};
        log.warn('the realm cannot be checked', { ...operation, reason: sentenceOf(error) });
        if (serverErrors === maxServerErrors) log.warn('Keycloak fails to read its database, so it is restarted');
        return waitMs.unusable;
      }),
    isReady: () => isReady,
    needsRestart: () =>
      serverErrors >= maxServerErrors || clock.monotonicMs() - (silentSinceMs ?? Infinity) > maxSilenceMs,
  };
}
