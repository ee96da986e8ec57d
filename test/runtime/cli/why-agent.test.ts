/** `rossoctl why NAME` and `why URL`: refusals in both directions, from the logs and from the operator. */

import assert from 'node:assert/strict';
import test, { type TestContext } from 'node:test';
import { parse } from 'yaml';
import { fleet } from '../../../runtime/api/fleet-access.ts';
import { condition, runtime } from '../diagnosis/objects.ts';
import { listOf } from './api-server.ts';
import { defaults } from './run-cli.ts';
import { access, at, audit, cluster, type Given } from './why-cluster.ts';

const names = ['planner', 'weather', 'notes'];
const identityOf = (name: string) => ({ idpRegistered: true, clientId: `client-${name}`, loginScope: `${name}-scope` });
const settings = defaults(
  'identity: { issuer: "https://login.example", openPostPaths: [/push] }\ntokenExchange: { routes: [{ host: notes.team1.svc, audience: client-weather }] }',
);
const objects = {
  '/agentruntimes': [200, listOf(names.map((name) => runtime(name, { identity: identityOf(name), conditions: [] })))],
  '/services': [
    200,
    listOf(names.map((name) => ({ metadata: { namespace: 'team1', name }, spec: { selector: { app: name } } }))),
  ],
  '/configmaps': [200, listOf([parse(settings)])],
} as const;

const out = { direction: 'outbound', caller: 'team1/planner' };
const noRoute = {
  ...out,
  decision: 'refuse',
  reason: 'no-route',
  status: 403,
  target: 'weather',
  description: 'no route',
};
const logs = {
  planner: [
    audit(100, { ...noRoute, requestId: 'request-1' }),
    audit(200, { ...noRoute, requestId: 'request-2' }),
    access(300, {
      ...out,
      authority: 'notes.team1.svc:8000',
      status: 401,
      details: 'via_upstream',
      requestId: 'request-3',
    }),
    access(400, {
      ...out,
      authority: 'weather.team1.svc:80',
      status: 401,
      details: 'via_upstream',
      requestId: 'request-4',
    }),
  ],
  notes: [
    audit(301, {
      decision: 'refuse',
      reason: 'audience',
      caller: 'client-planner',
      target: 'team1/notes',
      requestId: 'request-3',
    }),
  ],
  weather: [audit(401, { decision: 'refuse', reason: 'no-token', requestId: 'request-4' })],
};

const start = (t: TestContext, given: Given = {}) =>
  cluster(t, { logs, ...given, others: { ...given.others, ...objects, ...given.others } });
/** The lines from `beginning` on, up to the section on what a caller needs. */
const from = (text: string, beginning: string) =>
  text
    .slice(text.indexOf(beginning))
    .replace(/^A caller needs:.*/ms, '')
    .trimEnd()
    .split('\n');
const where = 'ConfigMap team1/defaults, key config.yaml';
const addRoute = [
  '    no route',
  `    To do: team1/planner has no route for weather. Add this entry to tokenExchange.routes of ${where}:`,
  '      - { host: "weather", audience: "client-weather" }',
];

test("an agent's own calls are listed, whether its sidecar or the target refused them", async (t) => {
  const run = await start(t);
  for (const name of ['planner', 'team1/planner', 'planner.team1']) {
    const { code, out: told } = await run('why', name);
    assert.equal(code, 0);
    assert.match(told, /^team1\/planner is an agent \(Deployment planner\)\. Its state is /);
    assert.match(told, /^Its own calls.*^A caller needs:/ms);
    assert.deepEqual(from(told, 'Its own calls'), [
      'Its own calls that were refused, the newest first:',
      `  1 × answered 401 to weather.team1.svc, last at ${at(400)}, request request-4`,
      "    To do: team1/planner sent no user's token to team1/weather. In its code, pass on the Authorization header of the request that it serves, as in the recipes (docs/calling-for-a-user.md).",
      `  1 × audience at team1/notes, last at ${at(301)}, request request-3`,
      `    To do: The route of team1/planner for notes.team1.svc has the audience of team1/weather, but the call goes to team1/notes. Correct that route in ${where}:`,
      '      audience: "client-notes"',
      `  2 × no-route to weather, last at ${at(200)}, request request-2`,
      ...addRoute,
    ]);
  }
});

test('a URL lists the calls that never arrived, and names the scope; so does an error message with that URL', async (t) => {
  const run = await start(t);
  const url = 'http://weather.team1.svc/push';
  for (const asked of [url, `HTTP Error 401: Client error '401 Unauthorized' for url '${url}'`]) {
    const { out: told } = await run('why', asked);
    assert.match(
      told,
      /^POST \/push is open\. Other calls need:\n.*\n.*\n  which a client gets by asking for the scope weather-scope$/m,
    );
    assert.match(told, /^Refused there, the newest first:\n  1 × no-token,/m);
    assert.deepEqual(from(told, 'Calls to it'), [
      "Calls to it that the caller's own sidecar refused, the newest first:",
      `  2 × no-route from team1/planner to weather, last at ${at(200)}, request request-2`,
      ...addRoute,
    ]);
  }
});

test('an id gets the same remedy', async (t) => {
  const { out: told } = await (await start(t))('why', 'request-2');
  assert.deepEqual(
    from(told, '  no route'),
    addRoute.map((line) => line.slice(2)),
  );
});

test('"No refusal is known" is said only after a whole search', async (t) => {
  const quiet = { planner: [], weather: [], notes: [] };
  assert.match((await (await start(t, { logs: quiet }))('why', 'notes')).out, /\nNo refusal is known\.\n$/);
  const { out: told } = await (await start(t, { logs: { ...quiet, planner: 403 } }))('why', 'notes');
  assert.match(
    told,
    /\nNo refusal was found, but the search is incomplete\.\nThe operator and 1 of 3 logs could not be read\.\n$/,
  );
});

test('a user who may read one namespace is told about it, and that others are missing', async (t) => {
  const others = { 'v1alpha1/agentruntimes': [403, { message: 'forbidden' }] } as const;
  const { code, out: told } = await (await start(t, { others }))('why', 'team1/weather');
  assert.equal(code, 0);
  assert.match(told, /2 × no-route from team1\/planner[^]*Callers outside namespace team1 were not looked at/);
});

test('an unknown name gets a suggestion, and no advice to look further back', async (t) => {
  const run = await start(t);
  for (const [name, said] of [
    ['planer', 'No agent or tool is named planer. Did you mean team1/planner?'],
    ['team2/weather', 'Did you mean team1/weather?'],
    ['orchestrator', 'No agent or tool is named orchestrator. See all with: rossoctl status'],
  ] as const) {
    const { code, err } = await run('why', name);
    assert.deepEqual([code, err.includes(said), err.includes('--since')], [1, true, false], err);
  }
});

test('a card whose URL cannot be reached is reported', async (t) => {
  const message = 'The card names http://localhost:8080/, which leads callers to themselves.';
  const deployment = {
    apiVersion: 'apps/v1',
    kind: 'Deployment',
    metadata: { namespace: 'team1', name: 'weather' },
    spec: { replicas: 1, selector: {}, template: { metadata: {}, spec: { containers: [] } } },
    status: { replicas: 1 },
  };
  const card = {
    metadata: { namespace: 'team1', name: 'weather-card' },
    spec: { targetRef: { apiVersion: 'apps/v1', kind: 'Deployment', name: 'weather' } },
    status: { conditions: [condition('Reachable', 'False', 'LocalAddress', message)] },
  };
  const run = await start(t, {
    others: { '/agentcards': [200, listOf([card])], '/deployments': [200, listOf([deployment])] },
  });
  const { out: told, err } = await run('why', 'http://weather.team1.svc');
  assert.ok(told.includes(message), told + err);
});

test('without logs the operator’s counts are listed, also those of an operator that does not pick out other agents', async (t) => {
  const group = {
    agent: { namespace: 'team1', name: 'planner' },
    direction: 'outbound',
    reason: 'misconfigured',
    target: 'weather',
    count: 8,
    callers: ['team1/planner'],
    newest: { time: at(200), requestId: 'request-2', description: 'no route' },
  };
  const ofOperator = { [fleet.releaseHeader]: 'test' };
  const unrelated = { ...group, target: 'notes' };
  const answer = { agent: { namespace: 'team1', name: 'weather', state: 'ok', troubles: [] }, refusals: [] };
  for (const more of [{ refusalsByOthers: [group] }, {}]) {
    const others = {
      [`${fleet.viewer}/token`]: [201, { status: { token: 't', expirationTimestamp: '2100-01-01T00:00:00Z' } }],
      'api/v1/agents/team1/weather': [200, { ...answer, ...more }, ofOperator],
      'api/v1/refusals': [200, { refusals: [group, unrelated] }, ofOperator],
    } as const;
    const { out: told } = await (await start(t, { logs: { planner: 403, weather: 403, notes: 403 }, others }))(
      'why',
      'weather',
    );
    assert.deepEqual(from(told, 'Calls to it').slice(1), [
      `  8 × misconfigured from team1/planner to weather, last at ${at(200)}, request request-2`,
      ...addRoute,
    ]);
  }
});

test('it does not claim that callers need a token where nothing asks them for one', async (t) => {
  const off = condition('PodsInjected', 'False', 'InjectionOff', 'New pods get no sidecars.');
  const withoutProxy = await start(t, {
    logs: {},
    others: { '/agentruntimes': [200, listOf([runtime('weather', { conditions: [off] })])] },
  });
  assert.match((await withoutProxy('why', 'weather')).out, /^Callers need no token: its pods have no proxy\.$/m);

  const ports = [
    { name: 'http', port: 80, targetPort: 15_124 },
    { name: 'direct', port: 81, targetPort: 8080 },
  ];
  const service = { metadata: { namespace: 'team1', name: 'weather' }, spec: { selector: { app: 'weather' }, ports } };
  const explicit = await start(t, {
    others: {
      '/services': [200, listOf([service])],
      '/configmaps': [200, listOf([parse(defaults('authBridge: { mode: proxy-sidecar }'))])],
    },
  });
  assert.match((await explicit('why', 'http://weather.team1.svc')).out, /^A caller needs:$/m);
  for (const asked of ['http://weather.team1.svc:81', 'weather']) {
    const { out: told } = await explicit('why', asked);
    assert.match(told, /^Callers need no token: Service weather leads to port 8080/m);
    assert.doesNotMatch(told, /bearer token/);
  }
});
