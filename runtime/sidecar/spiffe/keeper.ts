/**
 * The source of the pod's SPIFFE identity. It streams X.509-SVIDs from the SPIRE agent, reconnects when the stream
 * ends, and notifies subscribers when the identity changes or expires.
 */

import { type BackOff, delayMs } from '../../process/back-off.ts';
import { type Clock, pause } from '../../process/clock.ts';
import type { Metrics } from '../../process/metrics.ts';
import type { Log } from '../../process/types.ts';
import type { Ending, WorkloadApi } from './client.ts';
import { type Identity, type IdentityState, type Known, readyLine, stateAt, timeText } from './identity.ts';
import { createJwtCache } from './jwt-cache.ts';
import { readJwtSvid } from './jwt-svid.ts';
import { identityMeters } from './metrics.ts';
import { isSvidRefusal, readX509Svid, type SvidReason, type X509Svid } from './svid.ts';

/** The names by which a SPIRE entry selects the pod. */
export interface PodNames {
  readonly namespace: string;
  readonly serviceAccount: string;
}

export interface KeeperOptions {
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

export interface IdentityKeeper {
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
export function createIdentityKeeper(options: KeeperOptions): IdentityKeeper {
  const { api, clock } = options;
  const memory = createMemory(options);
  const cached = createJwtCache({
    clock,
    owner: memory.spiffeId,
    ask: (audiences) => jwt(options, memory, audiences),
  });
  return {
    identity: {
      get state() {
        return memory.state();
      },
      subscribe: memory.subscribe,
      jwt: (...audiences) => cached(audiences),
    },
    async run(signal) {
      await follow(options, memory, signal);
      api.close();
      memory.stop();
    },
  };
}

/**
 * Keeps a stream open until `signal` aborts. If the agent ends a working stream with a denial, the identity is
 * withdrawn at once (SPIFFE Workload API, section 5.2.1).
 */
async function follow({ api, clock, random = Math.random }: KeeperOptions, memory: Memory, signal: AbortSignal) {
  let failures = 0;
  /**
   * A denial at or after this monotonic time withdraws the identity. Any other kind of failure resets it to undefined.
   */
  let withdrawAtMs: number | undefined;
  const take = (bytes: Uint8Array): void => {
    failures = 0;
    withdrawAtMs = -Infinity;
    memory.take(bytes);
  };
  while (!signal.aborted) {
    const ending = await api.x509Svids(take, signal);
    const nowMs = clock.monotonicMs();
    withdrawAtMs = ending.kind === 'no-entry' ? (withdrawAtMs ?? nowMs + denialMs) : undefined;
    if (!signal.aborted) memory.lose(ending, nowMs >= (withdrawAtMs ?? Infinity));
    await pause(clock, ending.isRejected === true ? rejectedMs : delayMs(backOff, failures++, random), signal);
  }
}

/**
 * Fetches a JWT-SVID. It needs a valid X.509-SVID first, because that gives a SPIFFE ID whose trust domain has been
 * checked.
 */
async function jwt({ api, clock, pod }: KeeperOptions, memory: Memory, audiences: readonly string[]) {
  const state = memory.state();
  if (state.kind !== 'held') return readyLine(state) ?? 'no SPIFFE identity';
  const { spiffeId } = state.svid;
  const answer = await api.jwtSvid(audiences, spiffeId);
  if ('kind' in answer) return sentenceOf(answer, pod);
  return readJwtSvid(answer, { audiences, spiffeId, now: clock.now().getTime() });
}

function sentenceOf({ kind, sentence }: Ending, { namespace, serviceAccount }: PodNames): string {
  if (kind !== 'no-entry') return sentence;
  const pod = `this pod (namespace ${namespace}, service account ${serviceAccount})`;
  return `the SPIRE agent knows no entry for ${pod}; it needs a ClusterSPIFFEID or a registration entry that selects it`;
}

type Memory = ReturnType<typeof createMemory>;

/** Holds the identity, its subscribers and its expiry timer. */
function createMemory({ trustDomain, pod, clock, log, metrics }: KeeperOptions) {
  const meters = identityMeters(metrics, clock);
  const listeners = new Set<(state: IdentityState) => void>();
  const begun = clock.now();
  let known: Known = { begun, svid: undefined, came: begun, failure: undefined };
  let cancelEnd = (): void => {};
  meters.connected(false);
  const state = (): IdentityState => stateAt(known, clock.now());

  function become(next: Known): void {
    known = next;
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
  function awaitEnd(svid: X509Svid): void {
    cancelEnd();
    cancelEnd = clock.after(svid.notAfter + 1 - clock.now().getTime(), () => {
      if (state().kind === 'held') return awaitEnd(svid);
      log.error('SPIFFE identity ended', { spiffeId: svid.spiffeId, reason: known.failure });
      return become(known);
    });
  }

  function fail(failure: string, words: string): void {
    if (failure === known.failure) return;
    log.warn(words, { reason: failure, held: known.svid?.spiffeId });
    become({ ...known, failure });
  }

  function withdraw(failure: string): void {
    const spiffeId = known.svid?.spiffeId;
    if (spiffeId !== undefined) {
      cancelEnd();
      meters.withdrawn();
      log.error('SPIFFE identity withdrawn', { spiffeId, reason: failure });
    } else if (known.withdrawal !== undefined) return;
    become({ ...known, svid: undefined, failure, withdrawal: { at: clock.now(), spiffeId } });
  }

  return {
    state,
    spiffeId: () => known.svid?.spiffeId,
    subscribe: (listener: (state: IdentityState) => void) => {
      listeners.add(listener);
      return () => void listeners.delete(listener);
    },
    take(bytes: Uint8Array): void {
      meters.connected(true);
      const read = readX509Svid(bytes, trustDomain);
      if (isSvidRefusal(read)) {
        meters.refused(read.reason);
        const failure = `what the SPIRE agent gives cannot be used: ${read.detail}`;
        fail(failure, 'X.509-SVID refused');
        return withdrawing.includes(read.reason) ? withdraw(failure) : undefined;
      }
      meters.taken(read.notAfter);
      log.info('SPIFFE identity taken', { spiffeId: read.spiffeId, notAfter: timeText(new Date(read.notAfter)) });
      for (const warning of read.warnings) log.warn("part of the SPIRE agent's answer is not used", { warning });
      become({ ...known, svid: read, came: clock.now(), failure: undefined });
      return awaitEnd(read);
    },
    lose(ending: Ending, isWithdrawn: boolean): void {
      meters.connected(ending.kind === 'no-entry' || ending.kind === 'failed');
      fail(sentenceOf(ending, pod), 'no SPIFFE identity from the agent');
      if (isWithdrawn) withdraw(sentenceOf(ending, pod));
    },
    stop: () => cancelEnd(),
  };
}
