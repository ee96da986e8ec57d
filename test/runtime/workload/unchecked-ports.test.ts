/** Which Services let callers past the proxy in mode proxy-sidecar. */

import assert from 'node:assert/strict';
import test from 'node:test';
import { bypassMessage } from '../../../runtime/workload/unchecked-ports.ts';

const podWith = (...ports: readonly object[]) => ({ spec: { containers: [{ name: 'agent', ports }] } }) as never;
const usual = podWith({ name: 'web', containerPort: 8080 });

/** Builds a Service from a map of port names to target ports. */
function service(targets: Readonly<Record<string, number | string>>, more: object = {}) {
  const ports = Object.entries(targets).map(([name, targetPort], at) => ({ name, port: 8080 + at, targetPort }));
  return { apiVersion: 'v1', kind: 'Service', metadata: { name: 'weather' }, spec: { ports, ...more } };
}

const past = /^Callers need no token: Service weather leads to port 8080, .* Set targetPort: 15124 /;

for (const [what, services, says, pod = usual, excluded = []] of [
  ['no Service', [], undefined],
  ['the proxy by number', [service({ http: 15_124 })], undefined],
  ['the proxy by name', [service({ http: 'rossoctl-in' })], undefined],
  ['the application by name', [service({ http: 'web' })], past],
  ['a second Service', [service({ http: 15_124 }), service({ http: 8080 })], past],
  ['a second port of one Service', [service({ http: 15_124, direct: 8080 })], past],
  ['metrics beside the proxy', [service({ http: 15_124, metrics: 9100 }), service({ metrics: 9100 })], undefined],
  ["the application's port under the name metrics", [service({ metrics: 8080 })], past],
  ['a port that the pod excludes', [service({ http: 8080 })], undefined, usual, [8080]],
  ['a headless Service', [service({ http: 15_124 }, { clusterIP: 'None' })], /headless.*both port and targetPort/],
  [
    "an application on the proxy's port",
    [service({ http: 15_124 })],
    /Move the application/,
    podWith({ containerPort: 15_124 }),
  ],
] as const) {
  test(`a Service in mode proxy-sidecar: ${what}`, () => {
    const message = bypassMessage(pod, services, { explicitPort: 15_124, excluded });
    if (says === undefined) assert.equal(message, undefined);
    else assert.match(message ?? '', says);
  });
}
