/**
 * The source of the pod's SPIFFE identity. It streams X.509-SVIDs from the SPIRE agent, reconnects when the stream
 * ends, and notifies subscribers when the identity changes or expires.
 */

import { type BackOff, delayMs } from '../../process/back-off.ts';
import { type Clock, pause } from '../../process/clock.ts';
import type { Metrics } from '../../process/metrics.ts';
import type { Log } from '../../process/types.ts';
import type { CallEnding, WorkloadApi } from './client.ts';
import { type Identity, type IdentityRecord, type IdentityState, readyLine, stateAt, timeText } from './identity.ts';
import { createJwtCache } from './jwt-cache.ts';
import { readJwtSvid } from './jwt-svid.ts';
import { identityMeters } from './metrics.ts';
import { isSvidRefusal, readX509Svid, type SvidReason, type X509Svid } from './svid.ts';

/** The names by which a SPIRE entry selects the pod. */
export interface PodNames {
  readonly namespace: string;
  readonly serviceAccount: string;
}

export interface IdentitySourceOptions {
  /** The client is closed when `run` ends. */
  readonly api: WorkloadApi;
  /** The required trust domain (`SPIFFE_TRUST_DOMAIN`). If it is undefined, any trust domain is accepted. */
  readonly trustDomain: string | undefined;
  readonly pod: PodNames;
  readonly clock: Clock;
  readonly log: Log;
  readonly metrics: Metrics;
  /** Returns a number in [0, 1) for the back-off's jitter. Default: `Math.random`. */
  readonly random?: () => number;
}

export interface IdentitySource {
  readonly identity: Identity;
  /** Call once. Runs until `signal` aborts, and never rejects. */
  run(signal: AbortSignal): Promise<void>;
}

/**
 * The back-off is short, because the SPIRE agent is on the same node and the pod may be waiting to start. Every message
 * resets it.
 */
const backOff: BackOff = { baseMs: 1_000, capMs: 5_000, jitter: 0.5 };
/** The pause after the agent rejects the request as invalid. It is repeated only in case the agent is replaced. */
const rejectedMs = 300_000;
/**
 * How long the SPIRE agent must keep denying new streams before the identity is withdrawn. An agent that briefly cannot
 * reach the kubelet denies them too.
 */
const denialMs = 60_000;
/**
 * A response lists every SVID of the pod. So if it is rejected for one of these reasons, the pod has lost its current
 * SVID.
 */
const withdrawing: readonly SvidReason[] = ['no-svid', 'trust-domain-mismatch'];

/** The SPIRE agent is not contacted until `run` is called. */
export function createIdentitySource(options: IdentitySourceOptions): IdentitySource {
  const { api, clock } = options;
  const store = createIdentityStore(options);
  const cached = createJwtCache({
    clock,
    owner: store.spiffeId,
    ask: (audiences) => jwt(options, store, audiences),
  });
  return {
    identity: {
      get state() {
        return store.state();
      },
      subscribe: store.subscribe,
      jwt: (...audiences) => cached(audiences),
    },
    async run(signal) {
      await follow(options, store, signal);
      api.close();
      store.stop();
    },
  };
}

/**
 * Keeps a stream open until `signal` aborts. If the agent ends a working stream with a denial, the identity is
 * withdrawn at once (SPIFFE Workload API, section 5.2.1).
 */
async function follow(
  { api, clock, random = Math.random }: IdentitySourceOptions,
  store: IdentityStore,
  signal: AbortSignal,
) {
  let failures = 0;
  /**
   * A denial at or after this monotonic time withdraws the identity. Any other kind of failure resets it to undefined.
   */
  let withdrawAtMs: number | undefined;
  const onMessage = (bytes: Uint8Array): void => {
    failures = 0;
    withdrawAtMs = -Infinity;
    store.onMessage(bytes);
  };
  while (!signal.aborted) {
    const ending = await api.x509Svids(onMessage, signal);
    const nowMs = clock.monotonicMs();
    withdrawAtMs = ending.kind === 'no-entry' ? (withdrawAtMs ?? nowMs + denialMs) : undefined;
    if (!signal.aborted) store.onStreamEnd(ending, nowMs >= (withdrawAtMs ?? Infinity));
    await pause(clock, ending.isRejected === true ? rejectedMs : delayMs(backOff, failures++, random), signal);
  }
}

/**
 * Fetches a JWT-SVID. It needs a valid X.509-SVID first, because that gives a SPIFFE ID whose trust domain has been
 * checked.
 */
async function jwt({ api, clock, pod }: IdentitySourceOptions, store: IdentityStore, audiences: readonly string[]) {
  const state = store.state();
  if (state.kind !== 'held') return readyLine(state) ?? 'no SPIFFE identity';
  const { spiffeId } = state.svid;
  const answer = await api.jwtSvid(audiences, spiffeId);
  if ('kind' in answer) return sentenceOf(answer, pod);
  return readJwtSvid(answer, { audiences, spiffeId, now: clock.now().getTime() });
}

function sentenceOf({ kind, sentence }: CallEnding, { namespace, serviceAccount }: PodNames): string {
  if (kind !== 'no-entry') return sentence;
  const pod = `this pod (namespace ${namespace}, service account ${serviceAccount})`;
  // The operator matches the start of this message, as it does the wording of `readyLine`.
  return `the SPIRE agent knows no entry for ${pod}; it needs a ClusterSPIFFEID or a registration entry that selects it`;
}

type IdentityStore = ReturnType<typeof createIdentityStore>;

/** Holds the identity, its subscribers and its expiry timer. */
function createIdentityStore({ trustDomain, pod, clock, log, metrics }: IdentitySourceOptions) {
  const meters = identityMeters(metrics, clock);
  const listeners = new Set<(state: IdentityState) => void>();
  const startedAt = clock.now();
  let record: IdentityRecord = { startedAt, svid: undefined, receivedAt: startedAt, failure: undefined };
  let cancelExpiry = (): void => {};
  meters.connected(false);
  const state = (): IdentityState => stateAt(record, clock.now());

  function setRecord(next: IdentityRecord): void {
    record = next;
    for (const listener of listeners) {
      try {
        listener(state());
      } catch (error) {
        log.error('a listener to the SPIFFE identity failed', { error });
      }
    }
  }

  /**
   * Notifies the subscribers when the SVID expires. The timer is set again if it fires early, which can happen if its
   * delay was capped or the wall clock changed.
   */
  function scheduleExpiry(svid: X509Svid): void {
    cancelExpiry();
    cancelExpiry = clock.after(svid.notAfter + 1 - clock.now().getTime(), () => {
      if (state().kind === 'held') return scheduleExpiry(svid);
      log.error('SPIFFE identity expired', { spiffeId: svid.spiffeId, reason: record.failure });
      return setRecord(record);
    });
  }

  function fail(failure: string, logMessage: string): void {
    if (failure === record.failure) return;
    log.warn(logMessage, { reason: failure, held: record.svid?.spiffeId });
    setRecord({ ...record, failure });
  }

  function withdraw(failure: string): void {
    const spiffeId = record.svid?.spiffeId;
    if (spiffeId !== undefined) {
      cancelExpiry();
      meters.withdrawn();
      log.error('SPIFFE identity withdrawn', { spiffeId, reason: failure });
    } else if (record.withdrawal !== undefined) return;
    setRecord({ ...record, svid: undefined, failure, withdrawal: { at: clock.now(), spiffeId } });
  }

  return {
    state,
    spiffeId: () => record.svid?.spiffeId,
    subscribe: (listener: (state: IdentityState) => void) => {
      listeners.add(listener);
      return () => void listeners.delete(listener);
    },
    onMessage(bytes: Uint8Array): void {
      meters.connected(true);
      const read = readX509Svid(bytes, trustDomain);
      if (isSvidRefusal(read)) {
        meters.refused(read.reason);
        // The operator matches this wording, as it does that of `readyLine`.
        const failure = `what the SPIRE agent gives cannot be used: ${read.detail}`;
        fail(failure, 'X.509-SVID refused');
        return withdrawing.includes(read.reason) ? withdraw(failure) : undefined;
      }
      meters.taken(read.notAfter);
      log.info('SPIFFE identity taken', { spiffeId: read.spiffeId, notAfter: timeText(new Date(read.notAfter)) });
      for (const warning of read.warnings) log.warn("part of the SPIRE agent's answer is not used", { warning });
      setRecord({ ...record, svid: read, receivedAt: clock.now(), failure: undefined });
      return scheduleExpiry(read);
    },
    onStreamEnd(ending: CallEnding, isWithdrawn: boolean): void {
      meters.connected(ending.kind === 'no-entry' || ending.kind === 'failed');
      fail(sentenceOf(ending, pod), 'no SPIFFE identity from the agent');
      if (isWithdrawn) withdraw(sentenceOf(ending, pod));
    },
    stop: () => cancelExpiry(),
  };
}
