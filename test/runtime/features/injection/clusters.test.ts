/** What injection takes from the cluster and the pod: ranges of users, CSI profiles, the operating system, pull secrets, scrapes. */

import assert from 'node:assert/strict';
import test from 'node:test';
import type { NodeRequirement, PodSpec } from '../../../../runtime/api/kubernetes.ts';
import { csiRefusalOf } from '../../../../runtime/config/injection/csi-driver.ts';
import { idRangesOf } from '../../../../runtime/config/injection/id-ranges.ts';
import { otherSystem } from '../../../../runtime/config/injection/operating-system.ts';
import { keepTemplateObject } from '../../../../runtime/workload/keep-workload.ts';
import {
  agentPod,
  containerOf,
  envOf,
  injectedPod,
  judged,
  type PodParts,
  proxySidecar,
  type SnapshotParts,
} from './fixtures.ts';

const users = (range: string) => ({ 'openshift.io/sa.scc.uid-range': range });
const idRanges = idRangesOf(users('1000680000/10000'));
const noteOf = (parts: SnapshotParts) => `${judged(parts).decision.reason}: ${judged(parts).decision.note}`;

const ids: readonly (readonly [
  what: string,
  annotations: Record<string, string>,
  user: number,
  group?: number,
  parts?: SnapshotParts,
])[] = [
  ['no range', {}, 1337],
  ['a start and a size', users('1000680000/10000'), 1_000_681_337],
  ['two ends', users('5000-14999'), 6337],
  ['a range of two', users('5000/2'), 5001],
  ['a range that holds proxy.uid', users('1000/1000'), 1337],
  ['a range that begins with proxy.uid', users('1337/10000'), 2674],
  ['an empty range', users('5000/0'), 1337],
  ['no range of numbers', users('many'), 1337],
  [
    'groups of their own',
    { ...users('5000/10000'), 'openshift.io/sa.scc.supplemental-groups': '20000/10000,1/5' },
    6337,
    21_337,
  ],
  ['another proxy.uid', users('5000/10000'), 5007, 5007, { config: { proxy: { uid: 7 } } }],
  [
    'a pod with its own user namespace',
    users('1000680000/10000'),
    1337,
    1337,
    { pod: agentPod({ spec: { hostUsers: false } }) },
  ],
];
for (const [what, annotations, user, group = user, parts] of ids) {
  test(`the sidecars' user and group with ${what}`, () => {
    const pod = injectedPod({ idRanges: idRangesOf(annotations), ...parts });
    const { runAsUser, runAsGroup } = containerOf(pod, 'envoy-proxy').securityContext ?? {};
    assert.deepEqual([runAsUser, runAsGroup], [user, group]);
    assert.equal(envOf(containerOf(pod, 'proxy-init'))['PROXY_UID'], String(user));
  });
}

test('the application never shares the user of the proxy', () => {
  const pod = agentPod({ container: { securityContext: { runAsUser: 1_000_681_337 } } });
  assert.match(noteOf({ idRanges, pod }), /^ProxyUidTaken: container agent runs as user 1000681337/);
  assert.match(
    noteOf({ idRanges: idRangesOf(users('5000/1')) }),
    /^ProxyUidTaken: namespace team1 has only the user 5000/,
  );
});

test('a range changes no recorded setting, so it restarts nothing', () => {
  assert.deepEqual(injectedPod({ idRanges }).metadata, injectedPod().metadata);
});

test('a template that was injected with or without the range is accepted, one with the range of another namespace is not', () => {
  for (const pod of [injectedPod(), injectedPod({ idRanges })])
    assert.match(noteOf({ idRanges, pod }), /^AlreadyInjected/);
  assert.match(noteOf({ idRanges, pod: injectedPod({ idRanges: idRangesOf(users('5000/10000')) }) }), /^MarkerForged/);
});

test('only a pod that proxy-init takes out of the restricted SCC gets a default user', () => {
  const userOf = (scc: string, { spec = {}, ...parts }: SnapshotParts & Pick<PodParts, 'spec'> = {}) =>
    injectedPod({ idRanges, pod: agentPod({ annotations: { 'openshift.io/scc': scc }, spec }), ...parts }).spec
      .securityContext?.runAsUser;
  assert.equal(userOf('restricted-v2'), 1_000_680_000);
  assert.equal(userOf('restricted-v2', { spec: { securityContext: { runAsUser: 1_000_680_005 } } }), 1_000_680_005);
  assert.equal(userOf('restricted-v2', { runtime: proxySidecar }), undefined);
  assert.equal(userOf('privileged'), undefined);
});

for (const [profile, level, isMounted] of [
  [undefined, undefined, false],
  [undefined, 'baseline', false],
  [undefined, 'privileged', true],
  ['restricted', undefined, true],
  ['baseline', 'restricted', false],
  ['baseline', 'baseline', true],
  ['Restricted', 'privileged', false],
] as const) {
  test(`a CSI driver with the profile ${profile} in a namespace of the level ${level}`, () => {
    const object = (key: string, value: string | undefined, annotations = {}) => ({
      apiVersion: 'v1',
      kind: 'Any',
      metadata: { name: 'team1', annotations, labels: value === undefined ? {} : { [key]: value } },
    });
    const driver = object('security.openshift.io/csi-ephemeral-volume-profile', profile);
    const enforce = 'pod-security.kubernetes.io/enforce';
    assert.equal(csiRefusalOf(driver, object(enforce, level, users('5000/10'))) === undefined, isMounted);
    assert.equal(csiRefusalOf(driver, object(enforce, level)), undefined, 'other clusters have no profiles');
  });
}

test('a driver that may not be mounted is named in the warning, and in the refusal of a strict pod', () => {
  const parts = { csiDriver: false, csiRefusal: 'label the driver' };
  assert.match(judged(parts).decision.warnings?.join() ?? '', /without a SPIFFE identity, label the driver$/);
  assert.match(
    noteOf({ ...parts, config: { mtls: { mode: 'strict' } } }),
    /^SpiffeUnavailable.*but label the driver, or/,
  );
});

const os = (operator: string, ...values: string[]) => ({ key: 'kubernetes.io/os', operator, values });
const onNodes = (...terms: NodeRequirement[][]): Partial<PodSpec> => ({
  affinity: {
    nodeAffinity: {
      requiredDuringSchedulingIgnoredDuringExecution: {
        nodeSelectorTerms: terms.map((matchExpressions) => ({ matchExpressions })),
      },
    },
  },
});
const zone = { key: 'zone', operator: 'In', values: ['a'] };
const systems: readonly (readonly [what: string, spec: Partial<PodSpec>, refused?: string])[] = [
  ['a selector for Windows', { nodeSelector: { 'kubernetes.io/os': 'windows' } }, 'windows (nodeSelector)'],
  ['the older label', { nodeSelector: { zone: 'a', 'beta.kubernetes.io/os': 'windows' } }, 'windows (nodeSelector)'],
  [
    'a build of Windows',
    { nodeSelector: { 'node.kubernetes.io/windows-build': '10.0.20348' } },
    'windows (nodeSelector)',
  ],
  ['an affinity for Windows', onNodes([zone, os('In', 'windows')]), 'windows (affinity.nodeAffinity)'],
  ['an affinity against Linux', onNodes([os('NotIn', 'linux')]), 'another system than linux (affinity.nodeAffinity)'],
  ['a selector for Linux', { nodeSelector: { 'kubernetes.io/os': 'linux' } }],
  ['an affinity for both', onNodes([os('In', 'windows', 'linux')])],
  ['an affinity against Windows', onNodes([os('NotIn', 'windows')])],
  ['a second term that Linux meets', onNodes([os('In', 'windows')], [zone])],
];
for (const [what, spec, refused] of systems) {
  test(`a pod with ${what} is ${refused === undefined ? 'injected' : 'refused'}, and so is its cached template`, () => {
    const pod = agentPod({ spec });
    const note = noteOf({ pod });
    assert.ok(note.startsWith(refused === undefined ? 'Injected' : `UnsupportedOS: the pod runs on ${refused},`), note);
    const kept = keepTemplateObject({ ...pod, spec: { template: pod } } as never, ['spec', 'template']);
    assert.equal(
      otherSystem((kept as unknown as { spec: { template: { spec: PodSpec } } }).spec.template.spec),
      refused,
    );
  });
}

test('pull secrets follow those of the pod, each once', () => {
  const pod = agentPod({ spec: { imagePullSecrets: [{ name: 'own' }, { name: 'b' }] } });
  const { spec } = injectedPod({ pod, config: { images: { pullSecrets: ['a', 'b', 'a'] } } });
  assert.deepEqual(spec.imagePullSecrets, [{ name: 'own' }, { name: 'b' }, { name: 'a' }]);
  assert.equal(injectedPod().spec.imagePullSecrets, undefined);
});

const scraped = (more: Record<string, string>) => ({ 'prometheus.io/scrape': 'true', ...more });
const actuator = scraped({ 'prometheus.io/path': '/actuator/prometheus' });
const excluded = { 'rossoctl.io/inbound-ports-exclude': '9090' };
const closed = /scrapes of "\/actuator\/prometheus".*identity\.bypassPaths/;
const grafana = { 'k8s.grafana.com/scrape': 'true', 'k8s.grafana.com/metrics.path': '/actuator/prometheus' };
const scrapes: readonly (readonly [what: string, pod: PodParts, warned?: RegExp | undefined, parts?: SnapshotParts])[] =
  [
    ['the default path', { annotations: scraped({}) }],
    ['another path', { annotations: actuator }, closed],
    [
      'a path without its slash, with a query',
      { annotations: scraped({ 'prometheus.io/path': 'actuator/prometheus?a' }) },
      closed,
    ],
    ['a path that is not scraped', { annotations: { ...actuator, 'prometheus.io/scrape': 'false' } }],
    [
      'an opened path',
      { annotations: actuator },
      undefined,
      { config: { identity: { bypassPaths: ['/actuator/*'] } } },
    ],
    [
      'a closed default path',
      { annotations: scraped({}) },
      /"\/metrics"/,
      { config: { identity: { bypassPaths: [] } } },
    ],
    [
      'a probed path',
      {
        annotations: actuator,
        container: { livenessProbe: { httpGet: { path: '/actuator/prometheus', port: 8080 } } },
      },
    ],
    ['an excluded port', { annotations: { ...actuator, ...excluded, 'prometheus.io/port': '9090' } }],
    ['another port than the excluded one', { annotations: { ...actuator, ...excluded } }, closed],
    ['HTTPS', { annotations: scraped({ 'prometheus.io/scheme': 'https' }) }, /by HTTPS.*inbound-ports-exclude/],
    ['Grafana’s annotations', { annotations: grafana }, closed],
    [
      'an excluded port by its name',
      {
        annotations: { ...grafana, ...excluded, 'k8s.grafana.com/metrics.portName': 'metrics' },
        container: { ports: [{ containerPort: 8080 }, { name: 'metrics', containerPort: 9090 }] },
      },
    ],
    [
      'Dynatrace’s annotations',
      { annotations: { 'metrics.dynatrace.com/scrape': 'true', 'metrics.dynatrace.com/path': '/actuator/prometheus' } },
      closed,
    ],
    ['a pod whose traffic is not captured', { annotations: actuator }, undefined, { runtime: proxySidecar }],
  ];
for (const [what, pod, warned, parts] of scrapes) {
  test(`scrapes of ${what} get ${warned === undefined ? 'no' : 'a'} warning`, () => {
    const { warnings = [] } = judged({ pod: agentPod(pod), ...parts }).decision;
    assert.match(warnings.join('\n'), warned ?? /^$/);
  });
}
