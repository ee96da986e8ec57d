/** `rossoctl status` for scripts: names, formats and exit codes, for agents in the states ok, warning and error. */

import assert from 'node:assert/strict';
import test from 'node:test';
import { fakeCluster, listOf } from './api-server.ts';
import { assertUsageError, cli } from './run-cli.ts';
import { agent, items, serving } from './status-bed.ts';

const codes: readonly (readonly [flags: readonly string[], code: number])[] = [
  [[], 0],
  [['keyless'], 0],
  [['--exit-code'], 1],
  [['fine', '--exit-code'], 0],
  [['fine', 'keyless', '--exit-code', '-o', 'json'], 1],
  [['fine', '--wait', '1h'], 0],
  [['no-svid', '--exit-code'], 0],
  [['no-svid', '--strict'], 1],
  [['fine', '--strict'], 0],
  [['-A'], 0],
];
for (const [flags, expected] of codes) {
  test(`exit code ${expected}: status ${flags.join(' ')}`, async (t) => {
    const run = await serving(t);
    const { code, err } = await run('status', ...flags);
    assert.deepEqual([code, err], [expected, '']);
  });
}

test('-o json prints one object of a stable shape', async (t) => {
  const run = await serving(t);
  const { out } = await run('status', 'keyless', '-o', 'json');
  assert.deepEqual(JSON.parse(out), {
    agents: [
      {
        namespace: 'team1',
        name: 'keyless',
        type: 'agent',
        target: { kind: 'Deployment', name: 'keyless' },
        state: 'error',
        phase: 'Active',
        ready: 'True',
        pods: { current: 0, other: 0, bare: 0 },
        troubles: [
          {
            severity: 'error',
            type: 'TokensReady',
            reason: 'IssuerKeysMissing',
            message: 'No keys.',
            since: '2026-01-01T00:00:00Z',
          },
        ],
      },
    ],
    unread: [],
    operatorAway: false,
  });
  const yaml = await run('status', 'keyless', '--output=yaml');
  assert.match(yaml.out, /^agents:\n {2}- namespace: team1\n {4}name: keyless\n/);
});

const refused: readonly (readonly [flags: readonly string[], says: RegExp | string])[] = [
  [['nobody'], /^rossoctl: the cluster has no AgentRuntime nobody; see all with: rossoctl status\n$/],
  [['nobody', '-n', 'team1'], /namespace team1 has no AgentRuntime nobody/],
  [['-o', 'wide'], /--output: "wide" is neither json nor yaml/],
  [['--wait', '5'], /--wait: "5" is not a duration of up to 24h, such as 90s or 5m/],
  [['--wait', '25h'], /not a duration of up to 24h/],
  [['-w', '--wait', '5m'], /--watch and --wait cannot be used together/],
  [['-A', '-n', 'team1'], /--namespace and --all-namespaces cannot be used together/],
  ...['a/b', 'Team2', '-', 'a.b', 'x'.repeat(64)].map(
    (name) =>
      [
        ['-n', name],
        `--namespace: "${name}" is not a valid namespace name; use lower-case letters, digits and dashes`,
      ] as const,
  ),
];
for (const [flags, says] of refused) {
  test(`exit code 2: status ${flags.join(' ')}`, async (t) => {
    const run = await serving(t);
    assertUsageError(await run('status', ...flags), says);
  });
}

test('of several installs, the one that watches the agent must hold its Lease', async (t) => {
  const objects = { ...items };
  const run = await serving(t, objects);
  const held = { metadata: { namespace: 'one' }, spec: { holderIdentity: 'a', renewTime: new Date().toISOString() } };
  objects['leases'] = [held, { metadata: { namespace: 'two' }, spec: {} }];
  assert.equal((await run('status', 'fine', '--exit-code')).code, 0, 'the Lease of a removed install');
  for (const [watched, code] of [
    ['team2', 0],
    ['team2,team1', 1],
  ] as const) {
    const containers = [{ name: 'operator', args: [`--namespaces=${watched}`] }];
    objects['deployments'] = [
      { metadata: { namespace: 'two', name: 'operator' }, spec: { template: { spec: { containers } } } },
    ];
    assert.equal((await run('status', 'fine', '--exit-code')).code, code, watched);
  }
});

test('a namespace that does not exist is refused; an empty or forbidden one is not', async (t) => {
  const failures: Record<string, number> = { '/api/v1/namespaces/nope': 404, '/api/v1/namespaces/secret': 403 };
  const run = await fakeCluster(t, (path) => [failures[path] ?? 200, listOf()]);
  assertUsageError(await run('status', '-n', 'nope'), 'the cluster has no namespace nope; leave -n out to see all');
  for (const flags of [['-n', 'empty'], ['-n', 'secret'], []])
    assert.deepEqual(await run('status', ...flags), { code: 0, out: 'There are no AgentRuntimes.\n', err: '' });
});

test('a cluster without the CRD is reported as such', async (t) => {
  const run = await fakeCluster(t, (path) => (path.endsWith('/agentruntimes') ? [404, {}] : [200, listOf()]));
  assertUsageError(await run('status'), /: the cluster has no AgentRuntimes: is the platform installed\?/);
});

for (const command of ['status', 'uninstall']) {
  test(`${command}: no such context, and no such kubeconfig`, async (t) => {
    const run = await fakeCluster(t, () => [404, {}]);
    const noContext =
      /: the cluster cannot be read: kubeconfig \S+ has no context nope: it has x; choose one of these, or add/m;
    assertUsageError(await run(command, '--context', 'nope'), noContext);
    const noFile =
      /cannot be read: kubeconfig \/none\/config cannot be used: ENOENT.*; pass another with --kubeconfig$/m;
    assertUsageError(await cli([command, '--kubeconfig', '/none/config']), noFile);
  });
}

const operatorIn = (namespace: string, readyReplicas: number, watched = '') => ({
  metadata: { namespace, name: 'rossoctl-operator' },
  spec: { template: { spec: { containers: [{ env: [{ name: 'NAMESPACES2WATCH', value: watched }] }] } } },
  status: { readyReplicas },
});
const withoutLease: readonly (readonly [what: string, operator: object, agents: readonly object[], isAway: boolean])[] =
  [
    ['that has never started', operatorIn('rossoctl-system', 0), [], true],
    ['of some namespaces that has never started', operatorIn('blue', 0, 'team2'), [], true],
    ['of other agents that has never started', operatorIn('blue', 0, 'team2'), [agent('fine')], false],
    ['that runs without leader election', operatorIn('rossoctl-system', 1), [], false],
  ];
for (const [what, operator, agentruntimes, isAway] of withoutLease) {
  test(`an operator ${what} is ${isAway ? '' : 'not '}reported`, async (t) => {
    const run = await serving(t, { agentruntimes, deployments: [operator] });
    assert.equal(/^No operator is running/m.test((await run('status')).out), isAway);
  });
}
