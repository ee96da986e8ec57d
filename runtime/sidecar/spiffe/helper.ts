/**
 * The `spiffe-helper` container. It writes the pod's SPIFFE identity to files for the application, and keeps them up to
 * date.
 */

import { delayMs } from '../../process/back-off.ts';
import { type Clock, pause, systemClock } from '../../process/clock.ts';
import { sentenceOf } from '../../process/errors.ts';
import type { Metrics } from '../../process/metrics.ts';
import type { Log } from '../../process/types.ts';
import type { SidecarHealth } from '../health-checks.ts';
import { createWorkloadApi } from './client.ts';
import { clearSvidFiles, endOfSvidFiles, type SvidFiles, writeSvidFiles } from './files.ts';
import { degradedLine, type Identity, type IdentityState, readyLine } from './identity.ts';
import { createIdentitySource, type PodNames } from './identity-source.ts';
import type { JwtAnswer } from './jwt-cache.ts';

export interface SpiffeHelperSettings {
  /** The path of the Workload API's socket, from `SPIFFE_ENDPOINT_SOCKET`. */
  readonly socketPath: string;
  /** The required trust domain, from `SPIFFE_TRUST_DOMAIN`. If it is undefined, any trust domain is accepted. */
  readonly trustDomain: string | undefined;
  readonly pod: PodNames;
  /** The folder for the files, from `SVID_DIR`. It must exist and be writable. */
  readonly directory: string;
  /** The audiences of the JWT-SVID. If the list is empty, `jwt_svid.token` is not written. */
  readonly audiences: readonly string[];
}

export interface HelperParts {
  readonly log: Log;
  readonly metrics: Metrics;
  readonly health: SidecarHealth;
  /** Default: the system clock. */
  readonly clock?: Clock;
}

/**
 * Runs until `signal` aborts, and never rejects. The container is ready while it has a valid SVID and has written its
 * files. The files are left in place on exit, because the container may restart and they stay valid until the SVID
 * expires.
 */
export async function runSpiffeHelper(
  settings: SpiffeHelperSettings,
  parts: HelperParts,
  signal: AbortSignal,
): Promise<void> {
  const { log, metrics, health, clock = systemClock } = parts;
  const { trustDomain, pod, audiences } = settings;
  if (audiences.length > 1) {
    log.warn('Keycloak refuses a JWT-SVID with several audiences: name only its issuer in JWT_AUDIENCES', {
      audiences,
    });
  }
  const api = createWorkloadApi(settings.socketPath, clock);
  const source = createIdentitySource({ api, trustDomain, pod, clock, log, metrics });
  const writerParts = { log, clock, identity: source.identity };
  const writer = createWriter(settings, writerParts);
  const removals = [
    health.ready('svid-files', () => fileLine(source.identity.state, settings) ?? writer.problem()),
    health.degraded('spiffe-identity', () => degradedLine(source.identity.state)),
    health.degraded('jwt-svid', () => writer.tokenFailure()),
  ];
  await Promise.all([source.run(signal), keepWriting(writer, writerParts, signal)]);
  for (const remove of removals) remove();
}

function fileLine(state: IdentityState, { directory }: SpiffeHelperSettings): string | undefined {
  const line = readyLine(state);
  return state.kind === 'expired' ? `${line}; its files are removed from ${directory}` : line;
}

const backOff = { baseMs: 1_000, capMs: 30_000, jitter: 0 };
/** The longest sleep, since the wall clock may jump. */
const maxSleepMs = 60_000;

interface WriterParts {
  readonly log: Log;
  readonly clock: Clock;
  readonly identity: Identity;
}

/** Syncs the files when the identity changes or a renewal or expiry is due. */
async function keepWriting(writer: Writer, { log, clock, identity }: WriterParts, signal: AbortSignal): Promise<void> {
  let changed = new AbortController();
  const unsubscribe = identity.subscribe(() => changed.abort());
  let failures = 0;
  let logged: string | undefined;
  while (!signal.aborted) {
    changed = new AbortController();
    const sync = await writer.sync();
    const failed = typeof sync === 'string';
    if (failed && sync !== logged) log.error('SVID files cannot be written', { reason: sync });
    logged = failed ? sync : undefined;
    const ms = failed ? delayMs(backOff, failures++, () => 0) : sync;
    if (!failed) failures = 0;
    await pause(clock, Math.min(ms, maxSleepMs), AbortSignal.any([signal, changed.signal]));
  }
  unsubscribe();
}

type Writer = ReturnType<typeof createWriter>;

function createWriter({ directory, audiences }: SpiffeHelperSettings, { log, clock, identity }: WriterParts) {
  let written: string | undefined;
  let failure: string | undefined;
  let tokenFailure: string | undefined;

  /** Returns the milliseconds until the next sync. */
  async function write(): Promise<number> {
    const { state } = identity;
    if (state.kind !== 'held') return clearIfExpired(state.kind === 'none' && state.withdrawal !== undefined);
    const token = audiences.length === 0 ? undefined : await identity.jwt(...audiences);
    tokenFailure = token !== undefined && 'unavailable' in token ? `no JWT-SVID: ${token.unavailable}` : undefined;
    const files = filesOf(state, token);
    const text = JSON.stringify(files);
    if (text !== written) {
      await writeSvidFiles(directory, files);
      log.info('SVID files written', { directory, spiffeId: state.svid.spiffeId });
    }
    written = text;
    return waitMs(token, clock.now().getTime());
  }

  /** Files of a previous run stay until they expire or the identity is withdrawn. */
  async function clearIfExpired(isWithdrawn: boolean): Promise<number> {
    const end = await endOfSvidFiles(directory);
    if (end === undefined) return maxSleepMs;
    const leftMs = end + 1 - clock.now().getTime();
    if (leftMs > 0 && !isWithdrawn) return leftMs;
    await clearSvidFiles(directory);
    written = undefined;
    log.error(`SVID files removed: ${isWithdrawn ? 'the identity was withdrawn' : 'they had expired'}`, { directory });
    return maxSleepMs;
  }

  return {
    /** Returns why this process has not written the current files, or undefined if it has. */
    problem: () =>
      failure ?? (written === undefined ? `the SVID files in ${directory} are not written yet` : undefined),
    tokenFailure: () => tokenFailure,
    /** Returns the milliseconds until the next sync, or the reason for a failure. */
    async sync(): Promise<number | string> {
      try {
        const ms = await write();
        failure = undefined;
        return ms;
      } catch (error) {
        failure = `the SVID files in ${directory} cannot be written: ${sentenceOf(error)}`;
        return failure;
      }
    },
  };
}

function filesOf({ svid }: Extract<IdentityState, { kind: 'held' }>, token: JwtAnswer | undefined): SvidFiles {
  const { chainPem: chain, keyPem: key, bundle } = svid;
  const files = { chain, key, bundle: bundle.pem };
  return token === undefined || 'unavailable' in token ? files : { ...files, token: token.token };
}

/**
 * Returns the time until the next sync. A token that is due is being renewed in the background, so it is checked again
 * after a second.
 */
function waitMs(token: JwtAnswer | undefined, now: number): number {
  if (token === undefined) return maxSleepMs;
  return 'unavailable' in token ? 5_000 : Math.max(1_000, token.renewAt - now);
}
