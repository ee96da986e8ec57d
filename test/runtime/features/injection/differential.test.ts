/** Compares a pod before and after injection. All that differs must be on the list in `docs/reference/enrolment.md`. */

import assert from 'node:assert/strict';
import test from 'node:test';
import { isDeepStrictEqual } from 'node:util';
import type { Container, Pod } from '../../../../runtime/api/kubernetes.ts';
import { isObject } from '../../../../runtime/encoding/json.ts';
import { type Entry, listed, neverFound, notIn } from '../../../sidecar-envoy/differential/list.ts';
import { agentPod, allContainers, injectedPod, type SnapshotParts } from './fixtures.ts';
import { ourNames } from './injected-pods.ts';

const application = {
  command: ['serve'],
  args: ['--port', '$(PORT)'],
  env: [{ name: 'PORT', value: '8080' }],
  resources: { limits: { memory: '1Gi' } },
  securityContext: { readOnlyRootFilesystem: true },
  volumeMounts: [{ name: 'data', mountPath: '/data' }],
  lifecycle: { preStop: { sleep: { seconds: 60 } } },
  startupProbe: { tcpSocket: { port: 8080 }, failureThreshold: 60 },
  livenessProbe: { httpGet: { path: '/live', port: 8443, scheme: 'HTTPS' } },
  readinessProbe: { tcpSocket: { port: 8080 } },
} as Partial<Container>;

const spec = {
  initContainers: [{ name: 'migrate', image: 'example.test/migrate:1' }],
  volumes: [{ name: 'data', emptyDir: {} }],
  imagePullSecrets: [{ name: 'own' }],
  resources: { limits: { memory: '2Gi' } },
  serviceAccountName: 'weather',
  terminationGracePeriodSeconds: 85,
};

const annotations = { 'example.test/note': 'kept', 'openshift.io/scc': 'restricted-v2' };
const pods = [agentPod(), agentPod({ container: application, spec, annotations })];
const everything = { trace: { endpoint: 'collector.observability.svc:4317' }, images: { pullSecrets: ['ours'] } };
const range = { first: 1_000_680_000, last: 1_000_689_999 };
const modes = ['envoy-sidecar', 'proxy-sidecar'] as const;

const situations = (mode: (typeof modes)[number]): SnapshotParts[] => [
  { config: { authBridge: { mode } } },
  { config: { authBridge: { mode }, ...everything } },
  { config: { authBridge: { mode }, clientRegistration: { mode: 'sidecar' } } },
  { config: { authBridge: { mode } }, gates: { envoyProxy: false } },
  { config: { authBridge: { mode } }, nativeSidecars: false },
  { config: { authBridge: { mode } }, idRanges: { users: range, groups: range } },
];

const byName = (list: readonly { readonly name: string }[] = []) => Object.fromEntries(list.map((it) => [it.name, it]));

/** The pod as one flat record, whose keys are the words of the list. A field of a container is named without the container. */
function fieldsOf(pod: Pod): ReadonlyMap<string, { readonly what: string; readonly value: unknown }> {
  const { initContainers: _, containers: __, volumes, securityContext, ...rest } = pod.spec;
  const { labels, annotations: own, ...metadata } = pod.metadata;
  const entries = (kind: string, object: unknown, owner = '') =>
    Object.entries(isObject(object) ? object : {}).map(
      ([name, value]) => [`${owner} ${kind}${name}`, { what: kind + name, value }] as const,
    );
  const theirs = allContainers(pod).filter(({ name }) => !ourNames.includes(name));
  return new Map([
    ...entries('metadata.', metadata),
    ...entries('label ', labels),
    ...entries('annotation ', own),
    ...entries('spec.', { ...rest, order: theirs.map(({ name }) => name) }),
    ...entries('spec.securityContext.', securityContext),
    ...entries('volume ', byName(volumes)),
    ...entries('container ', byName(allContainers(pod).filter(({ name }) => ourNames.includes(name)))),
    ...theirs.flatMap(({ env, ...other }) => [
      ...entries('variable ', byName(env), other.name),
      ...entries('', other, other.name),
    ]),
  ]);
}

function differences(pod: Pod, parts: SnapshotParts, where: string): Entry[] {
  const [before, after] = [fieldsOf(pod), fieldsOf(injectedPod({ ...parts, pod }))];
  return [...new Map([...before, ...after])].flatMap(([key, { what }]) => {
    if (isDeepStrictEqual(before.get(key), after.get(key))) return [];
    const change = before.has(key) ? (after.has(key) ? 'changed' : 'removed') : 'added';
    return [{ what, change, where }];
  });
}

const found = modes.flatMap((mode) =>
  situations(mode).flatMap((parts) => pods.flatMap((pod) => differences(pod, parts, mode))),
);

test('injection changes nothing in a pod that is not on the list', () => {
  const unlisted = notIn(listed('The pod'), found).map(({ what, change, where }) => `${what} ${change} in ${where}`);
  assert.deepEqual([...new Set(unlisted)], []);
});

test('each entry of the list was seen', () => {
  assert.deepEqual(neverFound(listed('The pod'), found), []);
});

test('probes by plain HTTP, gRPC or a command stay as they are', () => {
  const container = {
    startupProbe: { exec: { command: ['true'] } },
    livenessProbe: { grpc: { port: 8081 } },
    readinessProbe: { httpGet: { path: '/ready', port: 8080 } },
  } as Partial<Container>;
  assert.deepEqual(
    differences(agentPod({ container }), {}, '').filter(({ what }) => what.endsWith('Probe')),
    [],
  );
});
