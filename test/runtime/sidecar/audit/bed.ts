/** The audit with a clock that the test advances, and lines that stay in memory. */

import type { AuditLine } from '../../../../runtime/api/activity.ts';
import { type AuditSection, auditDefaults } from '../../../../runtime/config/schema/telemetry.ts';
import { createAudit } from '../../../../runtime/sidecar/audit/audit.ts';
import type { CallRefusal, Decision, Facts } from '../../../../runtime/sidecar/decision.ts';
import { fakeClock } from '../../../support/fake-clock.ts';
import { telemetry } from '../../process/fixtures.ts';
import { type HeadSpec, head, now } from '../inbound/fixtures.ts';

export function auditBed(wish: Partial<AuditSection> = {}, clock = fakeClock(now)) {
  const { metrics, log, lines: logged } = telemetry();
  const settings = { ...auditDefaults, ...wish };
  const pod = { namespace: 'team1', name: 'weather-6c', uid: '-', serviceAccount: 'weather', addresses: [] };
  const agent = { name: 'weather', kind: 'Deployment', type: 'agent' } as const;
  const inForce = { audit: settings, agent, pod, probes: [{ port: 8080, path: '/probe' }] };
  const world = { isRead: true, degraded: [] as string[], inForce };
  const written: string[] = [];
  const audit = createAudit({
    clock,
    metrics,
    settings: () => world.inForce,
    output: { write: (line, maxBytes) => (world.isRead || maxBytes === Infinity) && written.push(line) > 0 },
    health: {
      readyz: () => ({
        ok: true,
        checks: [],
        degraded: world.degraded.map((reason) => ({ name: '', ok: false, reason })),
      }),
    },
    traffic: { clockSkewMs: () => 2_000 },
  });
  let count = 0;
  return {
    audit,
    clock,
    metrics,
    log,
    logged,
    settings,
    world,
    written,
    /** Those since the last call. */
    lines: () => written.splice(0).map((line) => JSON.parse(line) as AuditLine),
    /** Request ids count from `r1`. */
    record: (decision: Decision, spec: HeadSpec = {}) =>
      audit.record({ head: head(spec), decision, requestId: `r${(count += 1)}`, traceId: undefined }),
  };
}

export const factsOf = (name: string, client = 'web-ui'): Facts => ({
  bearer: { user: { name, id: `id-${name}`, hash: `hash-${name}` }, client },
});

export const allowed = (facts: Facts = {}): Decision => ({ kind: 'pass', reason: 'token', facts });

export const refused = (reason = 'audience', facts: Facts = {}): CallRefusal => ({
  kind: 'refuse',
  reason,
  status: 401,
  error: 'invalid_token',
  description: 'no',
  facts,
});

export const toolCall = (name: string): HeadSpec => ({ headers: { 'mcp-method': 'tools/call', 'mcp-name': name } });
