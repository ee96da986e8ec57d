/**
 * Tracks the health of each sidecar, by combining the reports on its stream with HTTP polls. A pod is polled soon after
 * it starts, often while it is unhealthy, and rarely otherwise.
 */

import type { Pod } from '../../../api/kubernetes.ts';
import { containers, healthPort } from '../../../api/names.ts';
import { allContainers } from '../../../config/injection/components.ts';
import type { ObjectKey, Source } from '../../../engine/types.ts';
import { hostAndPort } from '../../../polling/failure.ts';
import type { PodEndpoint, Poller, PollState } from '../../../polling/types.ts';
import { isReady } from '../../../workload/pods.ts';
import { declaredPortOf } from '../../../workload/ports.ts';
import type { LedgerReader } from '../../../workload/sidecars/ledger-types.ts';
import type { FailedCheck, SidecarReport } from './report.ts';

export type SidecarHealth =
  /** The pod has just started and has not been polled yet. */
  | { readonly kind: 'new' }
  | ({
      readonly kind: 'reported';
      /** The report is from before the pod became ready, and a new poll is pending. */
      readonly predatesReady?: true;
      /**
       * Only the stream has reported, so the ports are unknown. The value says why no poll has: the pod is new, this
       * leader has not polled it yet (`old`), or it does not answer.
       */
      readonly unpolled?: 'new' | 'old' | 'silent';
    } & SidecarReport)
  /** The sidecar does not answer polls. */
  | { readonly kind: 'silent'; readonly why: string };

export interface Sidecars {
  /**
   * Returns the pod's health and keeps polling it. When the report changes, the AgentRuntime `key` is reconciled.
   * Returns undefined if the pod has no sidecar, or if it is not new and this leader has not polled it yet.
   */
  of(pod: Pod, key: ObjectKey): SidecarHealth | undefined;
  /** True only if the pod's last report, still valid, says that its sidecar tries `client-secret-next.txt`. Starts no poll. */
  readsNextSecret(podUid: string): boolean;
  /** Stops polling a pod that has ended. */
  forget(uid: string): void;
  readonly source: Source;
}

/** Polls nothing. */
export const noSidecars: Sidecars = Object.freeze({
  of: () => undefined,
  readsNextSecret: () => false,
  forget: () => {},
  source: { name: 'no sidecars', start: () => () => {} },
});

/**
 * The delay of a new pod's first poll. Its identity and keys normally arrive within seconds, so anything still missing
 * by then is reported.
 */
const firstMs = 15_000;
const periodMs = { healthy: 300_000, unhealthy: 30_000 } as const;
/** Five polls a second cost about 0.5% of a core. With more pods the period grows. */
const maxPodsPerPeriod = 1_500;
/**
 * A pod counts as new up to this age. The first polls of older pods are spread out, because a new leader finds them all
 * at once.
 */
const newMs = 120_000;
/** A report stays valid for this many periods without a response. */
const validPeriods = 3;

export function createSidecars(poller: Poller, now: () => Date, ledger?: Pick<LedgerReader, 'of'>): Sidecars {
  /** When each pod was first seen ready, in epoch milliseconds. */
  const ready = new Map<string, number>();

  /** Polls again when a pod turns unready, or turns ready after it was already polled. */
  function followReadiness(uid: string, pod: Pod): void {
    if (isReady(pod) === ready.has(uid)) return;
    if (isReady(pod)) ready.set(uid, now().getTime());
    else ready.delete(uid);
    if (!isReady(pod) || healthIn(poller.of(uid)) !== undefined) poller.refresh(uid);
  }

  function health(uid: string): SidecarHealth | undefined {
    const state = poller.of(uid);
    const found = healthIn(state);
    const predatesReady = (state?.answeredAt?.getTime() ?? 0) < (ready.get(uid) ?? 0);
    return found?.kind === 'reported' && predatesReady ? { ...found, predatesReady } : found;
  }

  /**
   * Returns the failed checks that the pod reported on its stream. After the stream is lost, they count only until a
   * poll answers or the pod counts as silent.
   */
  function streamed(uid: string): readonly FailedCheck[] | undefined {
    const entry = ledger?.of(uid);
    if (entry === undefined || entry.isConnected) return entry?.failedChecks;
    const state = poller.of(uid);
    const isOutdated = (state?.answeredAt?.getTime() ?? 0) > entry.sinceMs || healthIn(state)?.kind === 'silent';
    return isOutdated ? undefined : entry.failedChecks;
  }

  /**
   * Whether the pod can be polled at the slow rate. A pod that reports on an open stream is polled only for its ports,
   * so an outage that affects all pods causes no extra polls.
   */
  function canPollSlowly(uid: string, pod: Pod): boolean {
    const state = poller.of(uid);
    const polled = healthIn(state);
    const isStreamed = streamed(uid) !== undefined;
    if (isStreamed && ledger?.of(uid)?.isConnected !== true) return false;
    if (polled?.kind !== 'reported') return polled === undefined;
    const isHealthy = isStreamed || polled.failedChecks.length === 0;
    return isHealthy && state?.failure === undefined && !isStillToListen(polled, pod);
  }

  return {
    of: (pod, key) => {
      const { uid = '', creationTimestamp = '' } = pod.metadata;
      const endpoint = endpointOf(pod);
      if (endpoint === undefined) return undefined;
      const isNew = now().getTime() - Date.parse(creationTimestamp) < newMs;
      const healthyMs = periodMs.healthy * Math.max(1, Math.ceil(ready.size / maxPodsPerPeriod));
      const everyMs = canPollSlowly(uid, pod) ? healthyMs : periodMs.unhealthy;
      const timing = { periodMs: everyMs, lostAfterMs: validPeriods * everyMs, isNew, firstMs };
      poller.keep(uid, key, { endpoints: [endpoint], ...timing });
      followReadiness(uid, pod);
      return withStreamed(health(uid) ?? (isNew ? { kind: 'new' } : undefined), streamed(uid));
    },
    readsNextSecret: (uid) => {
      const found = healthIn(poller.of(uid));
      return found?.kind === 'reported' && found.readsNextSecret === true;
    },
    forget: (uid) => {
      ready.delete(uid);
      poller.forget(uid);
    },
    source: poller.source,
  };
}

const sidecarNames: readonly string[] = [containers.envoyProxy, containers.spiffeHelper];

function endpointOf({ metadata: { name = '' }, spec, status }: Pod): PodEndpoint | undefined {
  const sidecar = allContainers(spec).find((each) => sidecarNames.includes(each.name));
  const port = sidecar?.ports?.find((each) => each.name === healthPort)?.containerPort;
  const address = status?.podIP ?? '';
  if (sidecar === undefined || port === undefined || address === '') return undefined;
  const host = hostAndPort({ address, port });
  return { pod: name, revision: '', address, port, host, via: `container ${sidecar.name}` };
}

function withStreamed(
  polled: SidecarHealth | undefined,
  failedChecks: readonly FailedCheck[] | undefined,
): SidecarHealth | undefined {
  if (failedChecks === undefined) return polled;
  if (polled?.kind === 'reported') return { ...polled, failedChecks };
  return { kind: 'reported', failedChecks, unpolled: polled?.kind ?? 'old' };
}

/** Whether the application has yet to open its declared port, or any port if it declares none. */
function isStillToListen({ listening }: SidecarReport, pod: Pod): boolean {
  const declared = declaredPortOf(pod)?.number;
  return listening !== undefined && (declared === undefined ? listening.length === 0 : !listening.includes(declared));
}

function healthIn(state: PollState | undefined): SidecarHealth | undefined {
  const { received, failure, isLost = false } = state ?? {};
  if (received?.body !== undefined && !isLost) {
    return { kind: 'reported', ...(JSON.parse(Buffer.from(received.body).toString()) as SidecarReport) };
  }
  return failure === undefined ? undefined : { kind: 'silent', why: failure.message };
}
