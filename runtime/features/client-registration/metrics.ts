/**
 * Defines the Prometheus metrics of client registration: the requests to identity providers, and the state of each
 * realm.
 */

import type { Registrar } from '../../config/registrars.ts';
import type { Clock, Metrics } from '../../engine/types.ts';
import type { Send } from '../../oauth/admin-session.ts';
import type { Realm } from './realm/realm.ts';

/** A provider without realms is labelled with its URL. */
export const realmLabel = ({ realm, url }: Registrar): string => realm || url;

/**
 * Registers the metrics. Returns a function that wraps a realm's `send`, so that its requests are counted and timed.
 */
export function registrationMetrics(metrics: Metrics, clock: Clock, realms: () => readonly Realm[]) {
  const requests = metrics.counter<'realm' | 'operation' | 'result'>({
    name: 'rossoctl_idp_requests_total',
    help: 'Requests of the operator to an identity provider. The result is the HTTP status, or no-answer.',
    labels: ['realm', 'operation', 'result'],
  });
  const seconds = metrics.histogram<'operation'>({
    name: 'rossoctl_idp_request_seconds',
    help: 'Seconds that a request of the operator to an identity provider took.',
    labels: ['operation'],
  });
  /**
   * Every label that has been reported. A realm that was closed reports 0, and realms with the same name are added up.
   */
  const seen = new Set<string>();
  const totals = (state: keyof ReturnType<Realm['counts']>) => {
    for (const { registrar } of realms()) seen.add(realmLabel(registrar));
    const named = (realm: string) => realms().filter(({ registrar }) => realmLabel(registrar) === realm);
    return [...seen].map(
      (realm) => [realm, named(realm).reduce((sum, each) => sum + each.counts()[state], 0)] as const,
    );
  };
  metrics.gauge<'realm'>({
    name: 'rossoctl_idp_paused',
    help: '1 while the operator registers nothing in a realm because the identity provider fails or refuses it.',
    labels: ['realm'],
    collect: (gauge) => totals('paused').forEach(([realm, count]) => gauge.set({ realm }, Math.min(count, 1))),
  });
  metrics.gauge<'realm'>({
    name: 'rossoctl_oauth_clients_queued',
    help: 'Checks and changes of OAuth clients that wait or are under way.',
    labels: ['realm'],
    collect: (gauge) => totals('queued').forEach(([realm, count]) => gauge.set({ realm }, count)),
  });
  metrics.gauge<'realm' | 'state'>({
    name: 'rossoctl_oauth_clients',
    help: 'OAuth clients by state: registered, pending, failed, or orphaned (no enrolled workload uses it).',
    labels: ['realm', 'state'],
    collect: (gauge) => {
      for (const state of ['registered', 'pending', 'failed', 'orphaned'] as const) {
        for (const [realm, count] of totals(state)) gauge.set({ realm, state }, count);
      }
    },
  });
  return (realm: string, send: Send): Send =>
    async (operation, request) => {
      const beganMs = clock.monotonicMs();
      const answer = await send(operation, request);
      requests.inc({ realm, operation, result: answer.kind === 'answer' ? String(answer.status) : answer.kind });
      seconds.observe({ operation }, (clock.monotonicMs() - beganMs) / 1000);
      return answer;
    };
}
