/** Keeps an Envoy running with the configuration of the moment: settings, identity and quarantine. */

import { isDeepStrictEqual } from 'node:util';
import type { Outcome } from '../../api/sidecar-stream.ts';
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
  /** Undefined: the pod has no SPIFFE identity. */
  readonly identity: Identity | undefined;
  readonly binary: string;
  /** Of the sockets. The processor must be served there already. */
  readonly folder: string;
  readonly admin: AdminClient;
  readonly ends: CallEnds;
  readonly clock: Clock;
  readonly log: Log;
  readonly metrics: Metrics;
  /** Receives each line of the access log. Default: Envoy writes to our standard output itself. */
  readonly onAccess?: (line: string) => void;
}

export interface Supervisor extends Pick<Envoy, 'discourage'> {
  /** Why Envoy does not serve, or what it has refused. */
  readonly failure: string | undefined;
  /** Resolves with the reason when Envoy exits, unless it is being replaced. */
  readonly ended: Promise<string>;
  /** Envoy hears only of what differs. */
  configure(settings: Pick<Intent, 'mtls' | 'plainTcpPorts'>): void;
  /**
   * Closing replaces the process, because only that ends every connection at once: a drain leaves them five seconds, and leaves
   * unchanged filter chains alone.
   */
  setClosed(isClosed: boolean): void;
  /**
   * Undefined once Envoy has accepted everything and no listener is warming. It always waits for the end of a process that is being
   * replaced, and gives up `withinMs` after that; default 10,000.
   */
  settled(signal: AbortSignal, withinMs?: number): Promise<Outcome | undefined>;
  /** See `Envoy.drain`. */
  stop(budgetMs: number): Promise<void>;
}

const pollMs = 10;
/** For a replaced Envoy to flush its access log, which is evidence. */
const graceMs = 300;

/** Starts discovery, then Envoy. */
export async function superviseEnvoy(options: SupervisorOptions): Promise<Supervisor> {
  const { identity, folder, log, metrics } = options;
  const sockets = socketsIn(folder);
  let { intent } = options;
  let servesTls = false;
  /** The last intent that Envoy was seen to serve. Most changes leave it as it is, and then Envoy is not asked. */
  let served: Intent | undefined;

  /** An Envoy that has a certificate keeps it when it expires. Any other would wait for one, and not serve meanwhile. */
  function now(): XdsSnapshot {
    const state = identity?.state;
    servesTls = intent.mtls !== 'disabled' && (state?.kind === 'held' || (state?.kind === 'expired' && servesTls));
    return snapshot(intent, tlsIdentity(state), servesTls);
  }

  const discovery = await serveDiscovery({ socket: sockets.discovery, snapshot: now(), log, metrics });
  const publish = (): void => discovery.publish(now());
  const unfollow = identity?.subscribe(publish);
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
    discourage: () => envoy.current().discourage(),
    configure: ({ mtls, plainTcpPorts }) => change({ mtls, plainTcpPorts }),
    setClosed: (isClosed) => {
      if (isClosed && intent.isClosed !== true) {
        envoy.replace();
        servesTls = false;
      }
      change({ isClosed });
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
      unfollow?.();
      discovery.close();
    },
  };
}

/** One process at a time. Once it drains, it gets no successor. */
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

/** A refusal is final. Lateness is not, since a throttled pod may take the same configuration later. */
async function settled(
  { discovery, admin, clock }: SupervisorOptions & { readonly discovery: DiscoveryServer },
  signal: AbortSignal,
  withinMs: number,
): Promise<Outcome | undefined> {
  const untilMs = clock.monotonicMs() + withinMs;
  for (;;) {
    const [refusal] = discovery.refusals;
    if (refusal !== undefined) return { outcome: 'refused', fault: { sentence: refusal } };
    const sentence = discovery.isSettled ? await readinessProblem(admin) : 'Envoy has not answered its configuration';
    if (sentence === undefined && discovery.isSettled) return undefined;
    if (sentence !== undefined && (signal.aborted || clock.monotonicMs() >= untilMs)) {
      return { outcome: 'waiting', fault: { sentence } };
    }
    await pause(clock, pollMs, signal);
  }
}

/** Undefined after the identity expires; Envoy then keeps its last certificate. */
function tlsIdentity(state: IdentityState | undefined): TlsIdentity | undefined {
  if (state?.kind !== 'held') return undefined;
  const { trustDomain, chainPem, keyPem, bundle, federated } = state.svid;
  const bundles = [[trustDomain, bundle] as const, ...federated].map(([name, { pem }]) => [name, pem] as const);
  return { chain: chainPem, key: keyPem, bundles: new Map(bundles) };
}
