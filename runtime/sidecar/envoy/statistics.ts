/**
 * Exports the response counts and durations from Envoy's statistics as metrics of the sidecar. They are read when
 * Prometheus scrapes, so they add no work to a call.
 */

import type { Metrics, Sample } from '../../process/metrics.ts';
import type { AdminClient } from './admin/client.ts';

const responses = String.raw`^http\.(inbound|outbound)\.downstream_rq_([2-5]xx)$`;
const durations = String.raw`^http\.(inbound|outbound)\.downstream_rq_time$`;
/**
 * Matches a line of the duration histogram in Envoy's Prometheus output. It captures the suffix, the direction, the
 * bucket bound and the value.
 */
const durationLine =
  /^envoy_http_downstream_rq_time_(bucket|sum|count)\{envoy_http_conn_manager_prefix="(\w+)"(?:,le="(.+)")?\} (.+)$/gm;
/**
 * The subset of Envoy's buckets that we export. The range is wide, because an agent may respond at once or take
 * minutes.
 */
const boundsMs: readonly number[] = [5, 25, 100, 500, 2_500, 10_000, 30_000, 60_000, 300_000, Infinity];

/**
 * The series are absent while Envoy does not respond. They restart from zero when a quarantine replaces the Envoy
 * process.
 */
export function relayStatistics(metrics: Metrics, admin: Pick<AdminClient, 'get' | 'stats'>): void {
  metrics.relay({
    type: 'counter',
    name: 'rossoctl_sidecar_responses_total',
    help: "HTTP responses by class (2xx to 5xx), the sidecar's own refusals included.",
    labels: ['direction', 'class'],
    read: async () =>
      [...(await admin.stats(responses))].map(([name, value]) => {
        const [, direction = '', kind = ''] = new RegExp(responses).exec(name) ?? [];
        return { labels: { direction, class: kind }, value };
      }),
  });
  metrics.relay({
    type: 'histogram',
    name: 'rossoctl_sidecar_response_seconds',
    help: 'Seconds from the start of a request to the end of its response; a stream counts when it ends.',
    labels: ['direction'],
    read: async () => {
      const { body } = await admin.get(`/stats/prometheus?filter=${encodeURIComponent(durations)}`);
      return [...body.matchAll(durationLine)].flatMap(inSeconds);
    },
  });
}

function inSeconds([, part, direction = '', le, text]: RegExpExecArray): readonly Sample[] {
  const value = Number(text);
  if (part === 'sum') return [{ part, labels: { direction }, value: value / 1000 }];
  if (part === 'count') return [{ part, labels: { direction }, value }];
  const ms = le === '+Inf' ? Infinity : Number(le);
  const labels = { direction, le: ms === Infinity ? '+Inf' : String(ms / 1000) };
  return boundsMs.includes(ms) ? [{ part: 'bucket', labels, value }] : [];
}
