/** Holds the certificate being served, and replaces it only when the API server trusts the next one. */

import type { Clock } from '../../process/clock.ts';
import type { Health } from '../../process/health.ts';
import type { Metrics } from '../../process/metrics.ts';
import type { ServingCertificate } from '../admission/server.ts';
import type { Live, Log } from '../types.ts';
import { certificatesIn, isValid } from './authority.ts';
import type { Publication } from './ca-publication.ts';

export interface ServingOptions {
  readonly publication: Publication;
  /** How long a CA must be trusted before its leaf is served, so that every API server has noticed it. */
  readonly settleMs: number;
  /**
   * Applies instead of `settleMs` when the next certificate has a newer CA than the current one. It gives other
   * clients, which learn of a new CA later than the API server, time to catch up. Default `settleMs`.
   */
  readonly newAuthorityMs?: number | undefined;
  readonly clock: Clock;
  readonly health: Health;
  readonly metrics: Metrics;
  readonly log: Log;
}

export interface Serving {
  readonly current: ServingCertificate | undefined;
  /** Serves `next` if its CA has been trusted long enough, or if the current certificate is invalid or untrusted. */
  offer(next: ServingCertificate): boolean;
  /** Resolves with the first certificate. */
  readonly first: Promise<Live<ServingCertificate>>;
  /** Sets the problem that `readyz` shows; undefined clears it. Returns whether it changed. */
  setProblem(sentence: string | undefined): boolean;
  /** Removes the health checks and the metric. */
  end(): void;
}

/** Registers the checks `certificate` (ready) and `webhook-configuration` (degraded). */
export function serving(options: ServingOptions): Serving {
  const { publication, settleMs, newAuthorityMs = settleMs, clock, health, log } = options;
  const listeners = new Set<(value: ServingCertificate) => void>();
  const { promise: first, resolve } = Promise.withResolvers<Live<ServingCertificate>>();
  let current: ServingCertificate | undefined;
  let problem: string | undefined;

  const notAfter = (): Date | undefined => certificatesIn(current?.certificate ?? '')[0]?.validToDate;
  const isCurrentValid = (): boolean => {
    const [leaf] = certificatesIn(current?.certificate ?? '');
    return leaf !== undefined && isValid(leaf, clock.now());
  };

  function serve(next: ServingCertificate): void {
    current = next;
    log.info('serving certificate chosen', { notAfter: notAfter() });
    resolve(live(next));
    for (const listener of listeners) listener(next);
  }

  const live = (next: ServingCertificate): Live<ServingCertificate> => ({
    get current() {
      return current ?? next;
    },
    subscribe: (listener) => {
      listeners.add(listener);
      return () => listeners.delete(listener);
    },
  });

  /**
   * Whether `next` can be served now. If the bundle was replaced without overlap, the current certificate is already
   * untrusted and there is no reason to wait.
   */
  const isSafe = (next: ServingCertificate): boolean => {
    if (current === undefined || !isCurrentValid()) return true;
    // Measure `current` first. If both have the same CA, `nextMs` is then never the smaller value.
    const [currentMs, nextMs] = [current, next].map(({ certificate }) => publication.trustedForMs(certificate));
    if (nextMs === undefined) return false;
    return currentMs === undefined || nextMs >= (nextMs < currentMs ? newAuthorityMs : settleMs);
  };

  const ends = [
    health.ready('certificate', () =>
      isCurrentValid() ? undefined : (problem ?? 'there is no valid serving certificate yet'),
    ),
    // A bad webhook configuration never fails readiness. An installer may wait for this Deployment before it creates the
    // configurations, and making every replica unready later would cause an outage.
    health.degraded('webhook-configuration', () => publication.problems?.join('; ') || undefined),
    expiryGauge(options.metrics, () => {
      const end = notAfter();
      return end === undefined ? undefined : (end.getTime() - clock.now().getTime()) / 1000;
    }),
  ];

  return {
    get current() {
      return current;
    },
    offer: (next) => {
      if (next.certificate === current?.certificate && next.key === current.key) return true;
      if (!isSafe(next)) return false;
      serve(next);
      return true;
    },
    first,
    setProblem: (sentence) => {
      const isChanged = sentence !== problem;
      problem = sentence;
      return isChanged;
    },
    end: () => {
      for (const end of ends) end();
    },
  };
}

function expiryGauge(metrics: Metrics, seconds: () => number | undefined): () => void {
  const gauge = metrics.gauge({
    name: 'rossoctl_webhook_certificate_expiry_seconds',
    help: 'Seconds until the serving certificate of the webhooks expires; negative afterwards.',
    collect: (it) => {
      const left = seconds();
      if (left !== undefined) it.set({}, left);
    },
  });
  return () => gauge.remove({});
}
