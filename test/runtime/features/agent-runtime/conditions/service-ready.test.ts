/** The condition ServiceReady: the Services' target ports, compared with the ports that the application listens on. */

import assert from 'node:assert/strict';
import test from 'node:test';
import type { DesiredCondition } from '../../../../../runtime/api/conditions.ts';
import type { Pod, Service } from '../../../../../runtime/api/kubernetes.ts';
import { serviceReady } from '../../../../../runtime/features/agent-runtime/conditions/service-ready.ts';
import type { SidecarHealth } from '../../../../../runtime/features/agent-runtime/sidecar-health/poller.ts';
import { serviceTargets } from '../../../../../runtime/workload/services.ts';
import { enrolledWorkload, pod } from '../fixtures.ts';

const workload = enrolledWorkload();
const running: Pod = {
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { labels: workload.templateLabels },
  spec: { containers: [{ name: 'agent', ports: [{ name: 'web', containerPort: 8080 }] }] },
};

/** Builds a Service from a map of port names to target ports. */
function service(targets: Readonly<Record<string, number | string>>, selector = workload.templateLabels): Service {
  const ports = Object.entries(targets).map(([name, targetPort], at) => ({ name, port: 80 + at, targetPort }));
  return { apiVersion: 'v1', kind: 'Service', metadata: { name: workload.name }, spec: { selector, ports } };
}

const on = (...listening: readonly number[]) => ({ kind: 'reported', failedChecks: [], listening }) as const;
const previous: DesiredCondition = {
  type: 'ServiceReady',
  status: 'False',
  reason: 'PortClosed',
  message: 'As before.',
};
const second = (port: number): Service => ({ ...service({ http: port }), metadata: { name: 'second' } });
const usual = [service({ http: 8080 })];

const rows: readonly (readonly [
  what: string,
  services: readonly Service[],
  said: SidecarHealth | undefined,
  says: RegExp,
])[] = [
  ['by number', usual, on(8080), /^True PortOpen/],
  ['by name', [service({ http: 'web' })], on(8080), /^True PortOpen/],
  [
    'a second Service is wrong',
    [second(5005), ...usual],
    on(8080),
    /^False OtherPortClosed: .*second leads to port 5005 and/,
  ],
  ['only a second Service is right', [second(8000), ...usual], on(8000), /^False PortClosed: .*port 8080 and/],
  ['another port', usual, on(8000), /^False PortClosed: .*leads to port 8080 and the application listens on 8000\./],
  ['a name that the pod lacks', [service({ http: 'www' })], on(8080), /^False PortClosed: .*port www/],
  ['metrics alone are served', [service({ metrics: 9100, http: 8080 })], on(9100), /^False PortClosed/],
  ['loopback alone', usual, on(), /^False PortClosed: .*on loopback alone\. .* listen on 0\.0\.0\.0 /],
  [
    'the server is on 127.0.0.1, and its metrics are not',
    usual,
    { ...on(9100), loopback: [8080, 9901] },
    /^False PortClosed: .* port 8080 of loopback alone, .*\. Make it listen on 0\.0\.0\.0:8080 instead of 127\.0\.0\.1 or localhost\.$/,
  ],
  ['only another port is on loopback', usual, { ...on(8000), loopback: [9901] }, /Set the Service's targetPort/],
  ['reported before the pod was ready', usual, { ...on(), predatesReady: true }, /^Unknown SidecarsSilent/],
  ['a wrong selector', [service({ http: 8080 }, { app: 'nope' })], on(8080), /^False SelectorMismatch: .*app=nope/],
  ['no Service', [], on(), /^False NoService/],
  ['a sidecar that tells no ports', usual, { kind: 'reported', failedChecks: [] }, /^Unknown PortsUnknown/],
  ['a new pod', usual, { kind: 'new' }, /^absent$/],
  ['a new leader has not polled yet', usual, undefined, /As before/],
];
for (const [what, services, sidecar, says] of rows) {
  test(`ServiceReady: ${what}`, () => {
    const pods = [pod('a', { sidecar, targets: serviceTargets(running, services) })];
    const found = serviceReady({ workload, pods, sameNameService: services[0], previous });
    assert.match(found === undefined ? 'absent' : `${found.status} ${found.reason}: ${found.message}`, says);
  });
}
