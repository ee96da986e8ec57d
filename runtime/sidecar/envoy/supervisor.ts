/**
 * Runs Envoy and its discovery server, and updates Envoy's configuration when the settings, the SPIFFE identity or the
 * quarantine change.
 */

import { isDeepStrictEqual } from 'node:util';
import type { ApplyOutcome } from '../../api/sidecar-stream.ts';
import { type Clock, pause } from '../../process/clock.ts';
import { sentenceOf } from '../../process/errors.ts';
import type { Metrics } from '../../process/metrics.ts';
import type { Log } from '../../process/types.ts';
import type { Identity, IdentityState } from '../spiffe/identity.ts';
import type { AdminClient } from './admin/client.ts';
import { bootstrap } from './bootstrap.ts';
import type { CallEnds } from './call-ends.ts';
import type { Intent } from './intent.ts';
import { socketsIn } from './names.ts';
import { type Envoy, readinessProblem, startEnvoy } from './process.ts';
import type { TlsIdentity } from './secrets.ts';
import { type DiscoveryServer, serveDiscovery } from './server.ts';
import { snapshot, type XdsSnapshot } from './snapshot.ts';

export interface SupervisorOptions {
  readonly intent: Intent;
  /** Undefined if the pod does not use SPIFFE. */
  readonly identity: Identity | undefined;
  readonly binary: string;
  /** The folder of the Unix sockets. The processor must already be listening there. */
  readonly folder: string;
  readonly admin: AdminClient;
  readonly ends: CallEnds;
  readonly clock: Clock;
  readonly log: Log;
  readonly metrics: Metrics;
  /** Receives each line of the access log. Default: Envoy writes to our standard output itself. */
  readonly onAccess?: (line: string) => void;
}

export interface Supervisor extends Pick<Envoy, 'encourageReconnect'> {
  /** Why Envoy is not ready, or which configuration it has rejected. Undefined if all is well. */
  readonly failure: string | undefined;
  /** Resolves with the reason when Envoy exits, unless it is being replaced. */
  readonly ended: Promise<string>;
  /** Applies new settings. Only the resource types that change are sent to Envoy. */
  configure(settings: Pick<Intent, 'mtls' | 'plainTcpPorts'>): void;
  /**
   * Starts or lifts a quarantine. Starting one replaces the Envoy process, because nothing else closes every connection
   * at once. A drain would give connections five more seconds, and would not touch unchanged filter chains.
   */
  setQuarantined(isQuarantined: boolean): void;
  /**
   * Waits until Envoy has accepted its configuration and all listeners are active, and then resolves with undefined.
   * Otherwise it resolves with the problem. If the process is being replaced, `withinMs` (default 10,000) starts when
   * the old one has exited.
   */
  settled(signal: AbortSignal, withinMs?: number): Promise<ApplyOutcome | undefined>;
  /** See `Envoy.drain`. */
  stop(budgetMs: number): Promise<void>;
}

const pollMs = 10;
/** How long an Envoy that is replaced for a quarantine has to flush its access log, which may be needed as evidence. */
const graceMs = 300;

/** Starts the discovery server, and then Envoy. */
export async function superviseEnvoy(options: SupervisorOptions): Promise<Supervisor> {
  const { identity, folder, log, metrics } = options;
  const sockets = socketsIn(folder);
  let { intent } = options;
  let servesTls = false;
  /**
   * The last intent that Envoy is known to have applied. Most live changes do not alter the intent, so `settled` need
   * not ask Envoy again.
   */
  let served: Intent | undefined;

  /**
   * Builds the current snapshot. After the identity expires, TLS stays on only if this Envoy process already has the
   * certificate. Otherwise its listener would wait for one, and serve nothing in the meantime.
   */
  function currentSnapshot(): XdsSnapshot {
    const state = identity?.state;
    servesTls = intent.mtls !== 'disabled' && (state?.kind === 'held' || (state?.kind === 'expired' && servesTls));
    return snapshot(intent, tlsIdentity(state), servesTls);
  }

  const discovery = await serveDiscovery({ socket: sockets.discovery, snapshot: currentSnapshot(), log, metrics });
  const publish = (): void => discovery.publish(currentSnapshot());
  const unsubscribe = identity?.subscribe(publish);
  const envoy = replaceable(() => startEnvoy({ ...options, bootstrap: bootstrap(intent, sockets) }));

  function change(part: Partial<Intent>): void {
    const next = { ...intent, ...part };
    if (isDeepStrictEqual(next, intent)) return;
    intent = next;
    publish();
  }

  return {
    get failure() {
      return envoy.current().failure ?? discovery.refusals[0];
    },
    ended: envoy.ended,
    encourageReconnect: () => envoy.current().encourageReconnect(),
    configure: ({ mtls, plainTcpPorts }) => change({ mtls, plainTcpPorts }),
    setQuarantined: (isQuarantined) => {
      if (isQuarantined && intent.isQuarantined !== true) {
        envoy.replace();
        servesTls = false;
      }
      change({ isQuarantined });
    },
    settled: async (signal, withinMs = 10_000) => {
      await envoy.replaced();
      const asked = intent;
      const obstacle = asked === served ? undefined : await settled({ ...options, discovery }, signal, withinMs);
      if (obstacle === undefined) served = asked;
      return obstacle;
    },
    stop: async (budgetMs) => {
      await envoy.drain(budgetMs);
      unsubscribe?.();
      discovery.close();
    },
  };
}

/**
 * Runs one Envoy process at a time, and can replace it with a new one. No new process is started once draining has
 * begun.
 */
function replaceable(start: () => Envoy) {
  const ended = Promise.withResolvers<string>();
  let replacing: Promise<void> | undefined;
  let isDraining = false;
  let current = watched();

  function watched(): Envoy {
    const envoy = start();
    void envoy.ended.then((reason) => replacing === undefined && ended.resolve(reason));
    return envoy;
  }

  async function replace(): Promise<void> {
    await current.kill(graceMs);
    replacing = undefined;
    try {
      if (!isDraining) current = watched();
    } catch (error) {
      ended.resolve(`Envoy could not be started: ${sentenceOf(error)}`);
    }
  }

  return {
    current: () => current,
    ended: ended.promise,
    replace: () => void (replacing ??= replace()),
    replaced: () => replacing ?? Promise.resolve(),
    drain: (budgetMs: number) => {
      isDraining = true;
      return current.drain(budgetMs);
    },
  };
}

/**
 * A rejected configuration gives `refused`, which is final. A timeout gives `waiting`, because a CPU-throttled pod may
 * still accept the same configuration later.
 */
async function settled(
  { discovery, admin, clock }: SupervisorOptions & { readonly discovery: DiscoveryServer },
  signal: AbortSignal,
  withinMs: number,
): Promise<ApplyOutcome | undefined> {
  const untilMs = clock.monotonicMs() + withinMs;
  for (;;) {
    const [refusal] = discovery.refusals;
    if (refusal !== undefined) return { outcome: 'refused', fault: { sentence: refusal } };
    const sentence = discovery.isSettled
      ? await readinessProblem(admin)
      : 'Envoy has not acknowledged its configuration';
    if (sentence === undefined && discovery.isSettled) return undefined;
    if (sentence !== undefined && (signal.aborted || clock.monotonicMs() >= untilMs)) {
      return { outcome: 'waiting', fault: { sentence } };
    }
    await pause(clock, pollMs, signal);
  }
}

/** Returns undefined unless the pod has a valid identity. After an expiry, Envoy keeps its last certificate. */
function tlsIdentity(state: IdentityState | undefined): TlsIdentity | undefined {
  if (state?.kind !== 'held') return undefined;
  const { trustDomain, chainPem, keyPem, bundle, federated } = state.svid;
  const bundles = [[trustDomain, bundle] as const, ...federated].map(([name, { pem }]) => [name, pem] as const);
  return { chain: chainPem, key: keyPem, bundles: new Map(bundles) };
}
