/** The settings that tracing reads, as a test can change them. */

import type { TraceSettings } from '../../../../runtime/sidecar/telemetry-settings.ts';
import type { TracerOptions } from '../../../../runtime/sidecar/trace/tracer.ts';

/** Every call is sampled, without a limit that a test would meet. */
export function traceSettings(trace: Partial<TraceSettings>, name = 'planner'): ReturnType<TracerOptions['settings']> {
  return {
    agent: { name, kind: 'Deployment', type: 'agent' },
    pod: { namespace: 'team1', name: `${name}-1`, uid: 'uid-1', serviceAccount: name, addresses: [] },
    audit: { lines: 'all', linesPerSecond: 50, user: 'name' },
    trace: {
      endpoint: undefined,
      platformEndpoint: undefined,
      protocol: 'grpc',
      sampling: 'always',
      rate: 0.1,
      maxSpansPerSecond: 10_000,
      joinsByToken: true,
      ...trace,
    },
  };
}
