/** What admission allows with a warning: HTTPS probes, hooks, shared process namespaces, containers that can bypass the proxy. */

import assert from 'node:assert/strict';
import test from 'node:test';
import { agentPod, judged, type PodParts, proxySidecar, type SnapshotParts } from './fixtures.ts';

const https = (port: number | string) => ({ httpGet: { path: '/', port, scheme: 'HTTPS' } });
const excluded = { 'rossoctl.io/inbound-ports-exclude': '8443' };

const rows: readonly (readonly [what: string, pod: PodParts, warned?: RegExp])[] = [
  ['an ordinary pod', {}],
  [
    'a probe by HTTPS',
    { container: { readinessProbe: https(8443) } },
    /^container agent serves HTTPS at port 8443\. Probes can reach it but callers cannot.*inbound-ports-exclude/,
  ],
  [
    'by the name of a port',
    { container: { ports: [{ name: 'tls', containerPort: 8443 }], livenessProbe: https('tls') } },
    /HTTPS at port 8443/,
  ],
  ['at a port that is excluded', { container: { startupProbe: https(8443) }, annotations: excluded }],
  [
    'three probes of one port',
    { container: { startupProbe: https(1), livenessProbe: https(1), readinessProbe: https('1') } },
    /port 1\./,
  ],
  ['a name that no port has', { container: { readinessProbe: https('nothing') } }],
  [
    'a hook by HTTP',
    { container: { lifecycle: { preStop: { httpGet: { path: '/drain', port: 8080 } } } } },
    /^container agent has a preStop hook that calls port 8080 without a token.*inbound-ports-exclude/,
  ],
  [
    'a hook by HTTPS',
    { container: { lifecycle: { postStart: { httpGet: { path: '/', port: 8443, scheme: 'HTTPS' } } } } },
    /has a postStart hook that calls port 8443/,
  ],
  [
    'a hook at a port that is excluded',
    { container: { lifecycle: { preStop: { httpGet: { port: 8443 } } } }, annotations: excluded },
  ],
  ['a hook for another host', { container: { lifecycle: { preStop: { httpGet: { host: 'x', port: 1 } } } } }],
  ['a hook that runs a command', { container: { lifecycle: { preStop: { exec: {} } as never } } }],
  ['shared processes', { spec: { shareProcessNamespace: true } }, /^shareProcessNamespace is true.*leave it out$/],
  ['shared processes by name only', { spec: { shareProcessNamespace: false } }],
  [
    'root',
    { container: { securityContext: { runAsUser: 0 } } },
    /^container agent runs as root and keeps.*drop: \[ALL\]$/,
  ],
  ['root by the pod', { spec: { securityContext: { runAsUser: 0 } } }, /runs as root/],
  ['root without capabilities', { container: { securityContext: { runAsUser: 0, capabilities: { drop: ['ALL'] } } } }],
  [
    'another user than the pod’s root',
    { spec: { securityContext: { runAsUser: 0 } }, container: { securityContext: { runAsUser: 1000 } } },
  ],
  [
    'a capability',
    { container: { securityContext: { runAsUser: 1000, capabilities: { add: ['CAP_NET_RAW'] } } } },
    /has the capability CAP_NET_RAW,/,
  ],
  ['a harmless capability', { container: { securityContext: { runAsUser: 1, capabilities: { add: ['CHOWN'] } } } }],
  ['a privileged one', { container: { securityContext: { privileged: true } } }, /^container agent is privileged,/],
];

for (const [what, parts, warned] of rows) {
  test(`warning or none: ${what}`, () => {
    const { decision } = judged({ pod: agentPod(parts) });
    const warnings = decision.warnings ?? [];
    if (warned === undefined) assert.deepEqual(warnings, []);
    else {
      assert.equal(warnings.length, 1, warnings.join());
      assert.match(warnings[0] ?? '', warned);
    }
  });
}

test('without traffic capture there is no bypass warning', () => {
  const parts: readonly SnapshotParts[] = [{ gates: { envoyProxy: false } }, { runtime: proxySidecar }];
  const pod = agentPod({ container: { securityContext: { privileged: true }, readinessProbe: https(8443) } });
  for (const each of parts) {
    const { decision } = judged({ ...each, pod });
    assert.doesNotMatch((decision.warnings ?? []).join(), /privileged|HTTPS/);
  }
});
