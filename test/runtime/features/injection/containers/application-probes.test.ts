/** Which application probes the sidecar runs for the kubelet, which of their fields are kept, and which probes are left unchanged. */

import assert from 'node:assert/strict';
import test from 'node:test';
import type { Container, EnvVar, Probe } from '../../../../../runtime/api/kubernetes.ts';
import { agentPod, injectedPod, judged, type PodParts, proxySidecar, type SnapshotParts } from '../fixtures.ts';
import { changed, envWith, envWithout, withSpec } from '../injected-pods.ts';

/** The agent's container and the sidecar's variable, as they come out. */
function injected(container: Partial<Container>, parts: SnapshotParts = {}, pod: PodParts = {}) {
  const { spec } = injectedPod({ ...parts, pod: agentPod({ ...pod, container }) });
  const proxy = spec.initContainers?.find(({ name }) => name === 'envoy-proxy');
  const variable = proxy?.env?.find(({ name }: EnvVar) => name === 'APPLICATION_PROBES')?.value;
  return {
    agent: spec.containers.find(({ name }) => name === 'agent'),
    queries: JSON.parse(variable ?? '[]') as unknown,
  };
}

const tcp = (port: number | string, host?: string): Probe => ({ tcpSocket: { port, ...(host ? { host } : {}) } });
const ports = [{ name: 'a2a', containerPort: 8080 }];

/** What the owner wrote → the path that the kubelet asks for at the health port; undefined: the probe is as it was. */
const rows: readonly (readonly [what: string, probe: Probe, path: string | undefined])[] = [
  ['TCP by number', tcp(8080), '/healthz?tcp=8080'],
  ['TCP by name', tcp('a2a'), '/healthz?tcp=8080'],
  ['TCP at a port that nobody declares', tcp(9000), '/healthz?tcp=9000'],
  ['TCP at a name that no port has: the kubelet says so', tcp('nothing'), undefined],
  ['TCP of another host', tcp(8080, 'db.team1.svc'), undefined],
  ['HTTPS', { httpGet: { path: '/live?deep=1', port: 8443, scheme: 'HTTPS' } }, '/healthz?https=8443/live?deep=1'],
  ['HTTPS without a path', { httpGet: { port: 'a2a', scheme: 'https' } }, '/healthz?https=8080/'],
  ['HTTPS of another host', { httpGet: { host: 'x.test', port: 443, scheme: 'HTTPS' } }, undefined],
  ['HTTP, which the proxy passes on', { httpGet: { path: '/ready', port: 8080 } }, undefined],
  ['gRPC, which it passes on', { grpc: { port: 8080 } }, undefined],
  ['a command', { exec: { command: ['true'] } } as Probe, undefined],
];

for (const [what, probe, path] of rows) {
  test(`${what}: ${path ?? 'stays'}`, () => {
    for (const kind of ['startupProbe', 'readinessProbe', 'livenessProbe'] as const) {
      const timing = { periodSeconds: 7, timeoutSeconds: 3, failureThreshold: 5, terminationGracePeriodSeconds: 9 };
      const { agent, queries } = injected({ ports, [kind]: { ...probe, ...timing } });
      const asked = { httpGet: { path, port: 15125, scheme: 'HTTP' } };
      assert.deepEqual(agent?.[kind], { ...(path === undefined ? probe : asked), ...timing });
      assert.deepEqual(queries, path === undefined ? [] : [path.slice('/healthz?'.length)]);
    }
  });
}

test('the headers of an HTTPS probe are forwarded', () => {
  const httpHeaders = [{ name: 'Host', value: 'agent.test' }];
  const { agent } = injected({ readinessProbe: { httpGet: { port: 8443, scheme: 'HTTPS', httpHeaders } } });
  assert.deepEqual(agent?.readinessProbe?.httpGet?.httpHeaders, httpHeaders);
});

test('the owner’s native sidecars are probed the same way, each port once', () => {
  const own: Container = { name: 'cache', restartPolicy: 'Always', startupProbe: tcp(6379), livenessProbe: tcp(6379) };
  const { spec } = injectedPod({ pod: agentPod({ spec: { initContainers: [own] } }) });
  const cache = spec.initContainers?.find(({ name }) => name === 'cache');
  assert.deepEqual(cache?.startupProbe, { httpGet: { path: '/healthz?tcp=6379', port: 15125, scheme: 'HTTP' } });
  assert.equal(
    injected({ startupProbe: tcp(8080), readinessProbe: tcp(8080) }).agent?.startupProbe?.tcpSocket,
    undefined,
  );
  assert.deepEqual(injected({ startupProbe: tcp(8080), readinessProbe: tcp(8080) }).queries, ['tcp=8080']);
});

test('the kubelet runs the probe itself if its connection reaches the application', () => {
  const annotations = { 'rossoctl.io/inbound-ports-exclude': '8080' };
  assert.deepEqual(injected({ readinessProbe: tcp(8080) }, {}, { annotations }).agent?.readinessProbe, tcp(8080));
  const uncaptured = injected({ readinessProbe: tcp(8080) }, { runtime: proxySidecar });
  assert.deepEqual([uncaptured.agent?.readinessProbe, uncaptured.queries], [tcp(8080), []]);
  const alone = injectedPod({
    pod: agentPod({ container: { readinessProbe: tcp(8080) } }),
    gates: { envoyProxy: false },
  });
  assert.deepEqual(alone.spec.containers[0]?.readinessProbe, tcp(8080));
});

test('a probe at the health port is the application’s, which keeps that port', () => {
  const { agent } = injected({ readinessProbe: tcp(15125) });
  assert.deepEqual(agent?.readinessProbe?.httpGet, { path: '/healthz?tcp=15125', port: 15126, scheme: 'HTTP' });
});

const probed = agentPod({
  container: {
    ports,
    startupProbe: tcp('a2a'),
    livenessProbe: { httpGet: { path: '/live', port: 8443, scheme: 'HTTPS' } },
  },
});

test('a pod with such probes is recognised as our own output', () => {
  const { decision } = judged({ pod: injectedPod({ pod: probed }) });
  assert.deepEqual([decision.kind, decision.reason], ['allow', 'AlreadyInjected'], decision.note);
});

test('a pod of a release that did not rewrite probes is recognised too', () => {
  const older = changed('envoy-proxy', envWithout('APPLICATION_PROBES'), { pod: probed });
  const { decision } = judged({ pod: withSpec(() => ({ containers: probed.spec.containers }), older) });
  assert.deepEqual([decision.kind, decision.reason], ['allow', 'AlreadyInjected'], decision.note);
});

test('a forwarded probe that the application does not have is a forgery', () => {
  const pod = changed('envoy-proxy', envWith('APPLICATION_PROBES', '["tcp=5432"]'), { pod: probed });
  const { decision } = judged({ pod });
  assert.match(decision.note, /envoy-proxy is not as it is injected: variable APPLICATION_PROBES/);
});
