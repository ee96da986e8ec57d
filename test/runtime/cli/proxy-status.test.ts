/** `rossoctl proxy-status`: what it shows, when it calls a change proven, and what it says when the operator cannot be asked. */

import assert from 'node:assert/strict';
import test, { type TestContext } from 'node:test';
import type { RuntimeSidecars, SidecarRow, SidecarsPage } from '../../../runtime/api/sidecars-page.ts';
import { condition, runtime } from '../diagnosis/objects.ts';
import { fakeCluster, listOf } from './api-server.ts';
import { assertUsageError, cli } from './run-cli.ts';

const own = { namespace: 'rossoctl-system', name: 'rossoctl-platform-config' };
const defaults = { namespace: 'team1', name: 'defaults', resourceVersion: '8' };
const row = (name: string, more: Partial<SidecarRow> = {}): SidecarRow => ({
  name,
  state: 'in-force',
  isCurrent: true,
  settings: [],
  topics: { quarantine: { inForce: 'open', wanted: 'open' }, settings: { inForce: 'new', wanted: 'new' } },
  ...more,
});
const refusing = row('weather-b', {
  state: 'refused',
  isCurrent: false,
  settings: ['tokenExchange.routes'],
  topics: { settings: { inForce: 'old', wanted: 'new' } },
});
const weather = (more: Partial<RuntimeSidecars> = {}): RuntimeSidecars => ({
  namespace: 'team1',
  name: 'weather',
  uid: 'u1',
  generation: 2,
  unenrolledPods: 0,
  pods: [row('weather-a')],
  ...more,
});
const pageOf = (more: Partial<SidecarsPage> = {}): SidecarsPage => ({
  namespaces: [],
  configMaps: [{ ...own, resourceVersion: '7' }, defaults],
  runtimes: [weather()],
  ...more,
});
const replica = (name: string) => ({
  metadata: { namespace: own.namespace, name },
  spec: { containers: [{ name: 'operator', ports: [{ name: 'metrics', containerPort: 8090 }] }] },
});

type Answer = readonly [status: number, body: object];

/** The holder gives these answers in turn, and then repeats the last. */
function serving(t: TestContext, answers: readonly (SidecarsPage | Answer)[], others: Record<string, Answer> = {}) {
  const left = [...answers];
  const { metadata, ...rest } = runtime('weather', {
    conditions: [condition('ConfigPropagated', 'False', 'Refused', 'Correct the routes.')],
  });
  const stored: Record<string, Answer> = {
    agentruntimes: [200, listOf([{ ...rest, metadata: { ...metadata, uid: 'u1', generation: 2 } }])],
    configmaps: [200, listOf([{ metadata: defaults }])],
    [own.name]: [200, { metadata: { ...own, resourceVersion: '7' } }],
    pods: [200, listOf([replica('standby'), replica('holder')])],
    ...others,
  };
  return fakeCluster(t, (path) => {
    if (path.includes('/leases/')) return stored['lease'] ?? [200, { spec: { holderIdentity: 'holder_1a2b' } }];
    if (!path.endsWith('/rossoctl-system/pods/holder:8090/proxy/sidecars')) {
      return stored[path.split('/').at(-1) ?? ''] ?? [404, {}];
    }
    const next = (left.length > 1 ? left.shift() : left[0]) ?? [500, {}];
    return 'runtimes' in next ? [200, next] : next;
  });
}

test('the table has the pods that lack something first, and the condition says why', async (t) => {
  const closing = row('weather-c', {
    state: 'behind',
    isCurrent: false,
    topics: { quarantine: { inForce: 'open', wanted: 'shut' } },
  });
  const silent = row('weather-d', { state: 'disconnected', isCurrent: false, topics: {} });
  const since = new Date(Date.now() - 3.5 * 3_600_000).toISOString();
  const run = await serving(t, [
    pageOf({ runtimes: [weather({ pods: [row('weather-a', { since }), refusing, closing, silent] })] }),
  ]);
  assert.deepEqual(await run('proxy-status'), {
    code: 0,
    err: '',
    out: `NAMESPACE  POD        AGENTRUNTIME  STATE         CURRENT  VERSION  WANTED  SINCE  SETTINGS
team1      weather-b  weather       refused       no       old      new     -      tokenExchange.routes
team1      weather-d  weather       disconnected  no       -        -       -      -
team1      weather-c  weather       behind        no       open     shut    -      quarantine
team1      weather-a  weather       in-force      yes      new      new     3h     -
! team1/weather: Refused: Correct the routes.
1 of 4 pods are current
`,
  });
});

test('a quarantine is named below the table, also while every pod is current', async (t) => {
  const rows = [
    [condition('Quarantined', 'True', 'Closed', '1 of 1 pods confirmed: leaks data.'), 'In quarantine'],
    [condition('Quarantined', 'Unknown', 'Opening', '0 of 1 pods confirmed that they are open.'), 'Leaving quarantine'],
  ] as const;
  for (const [stored, words] of rows) {
    const { metadata, ...rest } = runtime('weather', { conditions: [stored] });
    const closed = { ...rest, metadata: { ...metadata, uid: 'u1', generation: 2 } };
    const run = await serving(t, [pageOf()], { agentruntimes: [200, listOf([closed])] });
    const { code, out } = await run('proxy-status', '--exit-code');
    assert.deepEqual([code, out.split('\n')[2]], [0, `! team1/weather: ${words}: ${stored.message}`]);
  }
});

test('-o json prints one object of a stable shape', async (t) => {
  const run = await serving(t, [pageOf()]);
  const { code, out } = await run('proxy-status', 'weather', '-n', 'team1', '--wait', '-o', 'json');
  assert.deepEqual([code, JSON.parse(out)], [0, { isCurrent: true, unread: [], runtimes: [weather()] }]);
});

const platformAt = (resourceVersion?: string) => ({ ...own, resourceVersion });
const unproven: readonly (readonly [what: string, page: Partial<SidecarsPage>, says: string])[] = [
  [
    'a pod lacks the version',
    { runtimes: [weather({ pods: [refusing] })] },
    '0 of 1 pods are current; waiting for team1/weather-b (refused)',
  ],
  [
    'a change is held back, even without pods',
    { runtimes: [weather({ pods: [], obstacle: 'ConfigInvalid' })] },
    'team1/weather (ConfigInvalid)',
  ],
  [
    'pods are from before the enrolment',
    { runtimes: [weather({ unenrolledPods: 1 })] },
    'team1/weather (pods without sidecars)',
  ],
  [
    'an edit of the AgentRuntime is unread',
    { runtimes: [weather({ generation: 1 })] },
    'to read AgentRuntime team1/weather',
  ],
  ['the AgentRuntime was created anew', { runtimes: [weather({ uid: 'u0' })] }, 'to read AgentRuntime team1/weather'],
  [
    "the platform's change is unread",
    { configMaps: [platformAt('6'), defaults] },
    `to read ConfigMap rossoctl-system/${own.name}`,
  ],
  [
    "the platform's ConfigMap is new",
    { configMaps: [platformAt(), defaults] },
    `to read ConfigMap rossoctl-system/${own.name}`,
  ],
  ['new defaults are unread', { configMaps: [platformAt('7')] }, 'to read ConfigMap team1/defaults'],
  [
    'deleted defaults are still used',
    { configMaps: [platformAt('7'), defaults, { ...defaults, name: 'a' }] },
    'to read ConfigMap team1/a',
  ],
];
for (const [what, page, says] of unproven) {
  test(`--exit-code fails, and --wait waits and says why, while ${what}`, async (t) => {
    const run = await serving(t, [pageOf(page), pageOf(page), pageOf()]);
    assert.equal((await run('proxy-status', '--exit-code')).code, 1);
    const { code, err } = await run('proxy-status', '--wait');
    assert.equal(code, 0);
    assert.match(err, /^.*waiting for .*\n$/);
    assert.ok(err.endsWith(`${says}\n`), err);
  });
}

test('the defaults of a namespace without the AgentRuntimes do not count', async (t) => {
  const run = await serving(t, [
    pageOf({ configMaps: [platformAt('7'), defaults, { ...defaults, namespace: 'team2' }] }),
  ]);
  assert.equal((await run('proxy-status', '--exit-code')).code, 0);
});

test('--wait ends with 1 when its time is up, and without any AgentRuntime', async (t) => {
  const run = await serving(t, [pageOf({ runtimes: [weather({ pods: [refusing] })] })]);
  assert.equal((await run('proxy-status', '--wait', '1ms')).code, 1);
  const empty = await serving(t, [pageOf({ runtimes: [] })], { agentruntimes: [200, listOf()] });
  assert.deepEqual(await empty('proxy-status', '--exit-code'), {
    code: 1,
    out: 'There are no AgentRuntimes.\n',
    err: '',
  });
});

test('--wait outlasts a failover', async (t) => {
  const run = await serving(t, [[503, { message: 'connection refused' }], [200, {}], pageOf()]);
  const { code, err } = await run('proxy-status', '--wait');
  assert.equal(code, 0);
  assert.match(
    err,
    /^waiting for the operator: .*port 8090 .*connection refused\nwaiting .* does not hold the Lease.*\n$/,
  );
});

const unaskable: readonly (readonly [what: string, answer: Answer, others: Record<string, Answer>, says: RegExp])[] = [
  ['the pod proxy is forbidden', [403, {}], {}, /you may not ask the operator: .*pods\/proxy/],
  ['the Lease is forbidden', [200, {}], { lease: [403, {}] }, /you may not ask the operator/],
  ['the operator is older', [404, {}], {}, /of a release that does not report sidecars/],
  ['nobody holds the Lease', [200, {}], { lease: [200, { spec: {} }] }, /no pod of the operator holds the Lease/],
  ['the operator is elsewhere', [200, {}], { pods: [200, listOf()] }, /give --operator-namespace/],
];
for (const [what, answer, others, says] of unaskable) {
  test(`the user is told what to read instead if ${what}`, async (t) => {
    const result = await (await serving(t, [answer], others))('proxy-status', '-n', 'team1');
    assertUsageError(result, says);
    assert.match(result.err, /kubectl wait --for=condition=ConfigPropagated agentruntime --all -n team1/);
  });
}

test('a namespace of another install, an unknown name and wrong flags are refused', async (t) => {
  const run = await serving(t, [pageOf({ namespaces: ['team1'] })]);
  assertUsageError(await run('proxy-status', '-n', 'team2'), /does not watch namespace team2/);
  assertUsageError(await run('proxy-status', 'nobody'), /has no AgentRuntime nobody/);
  assertUsageError(await cli(['proxy-status', '--wait', 'weather']), /"weather" is not a duration/);
  assertUsageError(
    await cli(['proxy-status', '-A', '-n', 'team1']),
    /--namespace and --all-namespaces cannot be used together/,
  );
});
