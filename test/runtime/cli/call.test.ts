/** `rossoctl call` without a cluster that runs pods: its flags, the platforms that it cannot use, and its choice of a Service. */

import assert from 'node:assert/strict';
import test, { type TestContext } from 'node:test';
import type { Pod, Service } from '../../../runtime/api/kubernetes.ts';
import { createPrinter } from '../../../runtime/cli/call/printer.ts';
import { addressOf } from '../../../runtime/cli/call/service.ts';
import { fakeCluster, listOf } from './api-server.ts';
import { assertUsageError, cli } from './run-cli.ts';
import { agent } from './status-bed.ts';

const refused: readonly (readonly [readonly string[], RegExp])[] = [
  [[], /name one agent/],
  [['team1/weather'], /a namespace goes into -n/],
  [['a', '--path', 'http://other.example/'], /--path: .*only a path/],
  [['a', '-X', 'GET /x'], /--method: /],
  [['a', '-H', 'X-A: 1\r\nX-B: 2'], /--header: NAME: VALUE/],
  [['a', '-H', 'Authorization: Bearer x'], /authorization cannot be set/],
  [['a', '-d', 'x', '--data-file', 'y'], /not both/],
  [['a', '--timeout', 'soon'], /--timeout: /],
];

for (const [words, message] of refused) {
  test(`call ${JSON.stringify(words)} is refused`, async () =>
    assertUsageError(await cli(['call', ...words]), message));
}

function clusterWith(t: TestContext, runtimes: readonly object[]) {
  return fakeCluster(t, (path) => {
    if (path.endsWith('/selfsubjectaccessreviews')) return [201, { status: { allowed: true } }];
    if (/\/deployments\/[^/]+$/.test(path)) return [404, { reason: 'NotFound' }];
    return [200, listOf(path.endsWith('/agentruntimes') ? runtimes : [])];
  });
}

test('with one’s own Keycloak, call says what to do instead', async (t) => {
  const run = await clusterWith(t, [agent('weather')]);
  assertUsageError(await run('call', 'weather'), /has no Keycloak of its own.*prepare-realm --caller-file/);
});

test('a name that two namespaces have needs -n', async (t) => {
  const run = await clusterWith(
    t,
    ['a', 'b'].map((namespace) => ({ ...agent('weather'), metadata: { namespace, name: 'weather' } })),
  );
  assertUsageError(await run('call', 'weather'), /namespaces a, b; choose one with -n/);
});

const pods = [
  {
    metadata: { labels: { app: 'weather' } },
    spec: { containers: [{ name: 'a', ports: [{ name: 'web', containerPort: 3000 }] }] },
  },
] as unknown as Pod[];
const service = (name: string, spec: object = {}): Service => ({
  apiVersion: 'v1',
  kind: 'Service',
  metadata: { namespace: 'team1', name },
  spec: {
    clusterIP: '10.96.0.5',
    selector: { app: 'weather' },
    ports: [
      { name: 'metrics', port: 9090 },
      { name: 'http', port: 80, targetPort: 'web' },
    ],
    ...spec,
  },
});
const choose = (services: readonly Service[], flags: object = {}) =>
  addressOf(services, pods, { name: 'weather', service: undefined, port: undefined, ...flags });

test('the Service with the agent’s name and its HTTP port are the default, and a headless one is called at the pod’s port', () => {
  assert.deepEqual(choose([service('other'), service('weather')]), { host: 'weather.team1.svc', port: 80 });
  assert.deepEqual(choose([service('other'), service('weather')], { service: 'other', port: 'metrics' }), {
    host: 'other.team1.svc',
    port: 9090,
  });
  assert.deepEqual(choose([service('pods', { clusterIP: 'None' })]), { host: 'pods.team1.svc', port: 3000 });
});

test('a token never goes to a Service that does not select the agent’s pods', () => {
  const foreign = [service('weather', { selector: { app: 'other' } }), service('alias', { selector: undefined })];
  assert.deepEqual(choose(foreign), { kind: 'suspect', message: 'No Service selects its pods; create one.' });
  assert.throws(() => choose([...foreign, service('own')], { service: 'alias' }), /the Services of weather are own/);
});

test('a character that is split between two pieces is printed whole, and a screen gets no control characters', () => {
  const printed = (isScreen: boolean) => {
    let out = '';
    const terminal = { stdin: process.stdin, out: (text: string) => (out += text), err: assert.fail };
    const printer = createPrinter(terminal, { printsHead: false, isScreen });
    const bytes = Buffer.from('ø\u001b[2J');
    for (const piece of [bytes.subarray(0, 1), bytes.subarray(1)])
      printer.print({ kind: 'body', data: piece.toString('base64') });
    printer.end();
    return out;
  };
  assert.deepEqual([printed(false), printed(true)], ['ø\u001b[2J', 'ø[2J\n']);
});
