/** `rossoctl why`: what it makes of logs and of the operator's answers, and what it says when one of them is missing. */

import assert from 'node:assert/strict';
import test from 'node:test';
import { parse } from 'yaml';
import { inboundRemedies, outboundRemedies } from '../../../runtime/diagnosis/meanings/refusals.ts';
import { runtime } from '../diagnosis/objects.ts';
import { listOf } from './api-server.ts';
import { assertUsageError, cli, defaults } from './run-cli.ts';
import { access, at, audit, cluster, type Given, refusal, requestId } from './why-cluster.ts';

test('from logs alone: the way of a request, what each caller got, and the remedy', async (t) => {
  const [user, traceId] = ['alice', '0af7651916cd43dd8448eb211c80319c'];
  const allowed = { decision: 'allow', user, traceId };
  const out = { direction: 'outbound', path: '/mcp' };
  const tool = { mcpMethod: 'tools/call', mcpName: 'delete_city', path: '/mcp' };
  const run = await cluster(t, {
    logs: {
      weather: [
        { ...refusal, ...tool, caller: 'spiffe://cluster.local/ns/team1/sa/planner' },
        access(482, { path: '/mcp', status: 401, details: 'rossoctl_expired' }),
        audit(490, { decision: 'allow', reason: 'token', requestId: 'another', path: `/${requestId}` }),
      ],
      planner: [
        audit(120, { ...allowed, reason: 'token', caller: 'web-ui', target: 'team1/planner' }),
        audit(483, { ...allowed, ...out, reason: 'exchanged', caller: 'team1/planner', target: 'weather:8080' }),
        access(400, { ...out, status: 401, details: 'via_upstream' }),
        `{"log":"audit","requestId":"${requestId}","cut`,
      ],
    },
  });
  const { code, out: told, err } = await run('why', requestId.slice(0, 8));
  assert.deepEqual(
    [code, told.split('\n').map((line) => line.replaceAll(/(?<=\S)  +/g, ' | '))],
    [
      0,
      [
        `Request ${requestId}, 2026-01-01 (UTC)`,
        '10:00:00.120 | web-ui for alice → team1/planner | POST / | allowed (token) | into team1/planner-abc-1',
        '10:00:00.483 | team1/planner for alice → weather:8080 | POST /mcp | allowed (exchanged), answered 401 | out of team1/planner-abc-1',
        '10:00:00.483 | team1/planner → team1/weather | tools/call delete_city | REFUSED 401 expired | into team1/weather-abc-1',
        '  the token has expired',
        '  To do: Get a new token. If new tokens are refused too, rossoctl doctor compares the clocks.',
        `Trace ${traceId}`,
        '',
      ],
    ],
  );
  assert.match(
    err,
    /^warning: only logs are read, because ServiceAccount rossoctl-system\/rossoctl-fleet-viewer does not exist/,
  );
  const byTrace = await run('why', `00-${traceId}-b7ad6b7169203331-01`, '--json');
  assert.equal(JSON.parse(byTrace.out).steps.length, 2);
});

test('every reason has its remedy, also where only the access log has the call', async (t) => {
  const reasons = Object.entries({ inbound: inboundRemedies, outbound: outboundRemedies }).flatMap(([direction, all]) =>
    Object.entries(all).map(([reason, remedy]) => ({ direction, reason, remedy })),
  );
  const lines = reasons.map(({ direction, reason }, place) =>
    access(100 + place, { direction, status: 403, details: `rossoctl_${reason.replaceAll('-', '_')}` }),
  );
  const run = await cluster(t, { logs: { weather: lines } });
  const { steps } = JSON.parse((await run('why', `"${requestId}",`, '--json')).out) as {
    steps: { line: { direction: string; reason: string }; remedy: string }[];
  };
  assert.deepEqual(
    steps.map(({ line: { direction, reason }, remedy }) => ({ direction, reason, remedy })),
    reasons,
  );
});

test('a call that was let through and then failed says so; a restarted container and an unreadable log hide nothing', async (t) => {
  const details = 'upstream_reset_before_response_started{connection_timeout}';
  const run = await cluster(t, {
    logs: { weather: [], other: 403 },
    previous: [access(100, { status: 503, details })],
  });
  const { code, out, err } = await run('why', requestId);
  assert.equal(code, 0);
  assert.match(out, /an unknown caller → team1\/weather +POST \/ +allowed, FAILED 503 .*\n  Envoy says upstream_reset/);
  assert.match(err, /1 of 2 logs could not be read, such as that of team1\/other-abc-1: .*no way/);
});

test("the sidecar's answer where to log in is neither a refusal nor a failure", async (t) => {
  const answered = access(100, { status: 200, details: 'rossoctl_resource_metadata' });
  const { out } = await (await cluster(t, { logs: { weather: [answered] } }))('why', requestId);
  assert.match(out, /allowed \(resource-metadata\), answered 200 .*\n$/);
});

test('what a caller wrote cannot steer the terminal', async (t) => {
  const text = 'x\u001b[2J\r\n\u202e';
  const run = await cluster(t, {
    logs: { weather: [{ ...refusal, user: text, path: text, description: text, traceId: text }] },
  });
  const { out } = await run('why', requestId);
  assert.equal(out.trimEnd().split('\n').length, 5, out);
  assert.doesNotMatch(out.replaceAll('\n', ''), /[\p{Cc}\p{Cf}]/u);
});

test('an id is found in the forms in which people paste it', async (t) => {
  const long = `order-${'Ab1'.repeat(23)}`;
  const lines = [
    { ...refusal, traceId: '00f7651916cd43dd8448eb211c80319c' },
    { ...refusal, requestId: long.slice(0, 64) },
  ];
  const run = await cluster(t, { logs: { weather: lines } });
  for (const words of [
    [`x-request-id: ${requestId}`],
    ['x-request-id:', requestId],
    ['2F0A1C1E-7D3B'],
    ['f7651916cd43dd8448eb211c80319c'],
    [long],
    ['order-ab1ab1'],
  ]) {
    const { code, out } = await run('why', ...words, '--json');
    assert.deepEqual([code, JSON.parse(out).steps.length], [0, 1], words.join(' '));
  }
});

test('an unknown id exits with 1 and says what was searched; if nothing can be read, with 2', async (t) => {
  const unknown = await (await cluster(t, { logs: { weather: [refusal] } }))('why', 'ffffffff', '--since', '2h');
  assert.deepEqual([unknown.code, unknown.out], [1, '']);
  assert.match(unknown.err, /Nothing is known of ffffffff in the logs of 1 pod of the last 2h/);
  for (const given of [
    { others: { '/pods': [403, { message: 'pods is forbidden' }] } },
    { logs: { weather: 403 } },
  ] as const) {
    const { code, err } = await (await cluster(t, given))('why', requestId);
    assert.equal(code, 2, err);
  }
});

const service = {
  metadata: { namespace: 'team1', name: 'front' },
  spec: { clusterIP: '10.0.0.7', selector: { app: 'weather' } },
};
const card = {
  metadata: { namespace: 'team1', name: 'card' },
  spec: { targetRef: { name: 'weather' } },
  status: { card: { url: 'https://weather.example/a2a' } },
};
const identity = { idpRegistered: true, clientId: 'team1/weather' };
const settings = defaults('identity: { issuer: "https://login.example", allowedAudiences: [weather] }');
const addressed: Given = {
  logs: {
    weather: [{ ...refusal, time: at(100) }, refusal, access(482, { status: 401, details: 'rossoctl_expired' })],
  },
  others: {
    '/agentruntimes': [200, listOf([runtime('weather', { identity }), runtime('other', undefined)])],
    '/services': [200, listOf([service])],
    '/agentcards': [200, listOf([card])],
    '/configmaps': [200, listOf([parse(settings)])],
  },
};

test('a URL: which agent it is, what a caller needs, and what was refused there', async (t) => {
  const { code, out } = await (await cluster(t, addressed))('why', 'http://front.team1.svc:8080/mcp');
  assert.equal(code, 0);
  assert.match(out, /^front.team1.svc:8080 is the agent team1\/weather \(Deployment weather\)\. Its state is /);
  assert.deepEqual(out.slice(out.indexOf('A caller')).split('\n'), [
    'A caller needs:',
    '  a bearer token of the issuer https://login.example',
    '  with the audience team1/weather or weather',
    'Refused there, the newest first:',
    `  2 × expired, last at ${at(483)}, request ${requestId}`,
    '    the token has expired',
    '    To do: Get a new token. If new tokens are refused too, rossoctl doctor compares the clocks.',
    '',
  ]);
});

for (const [url, code, said] of [
  ['front:8080', 0, /is the agent team1\/weather/],
  ['http://front.team1/healthz', 0, /GET \/healthz is open/],
  ['front.team1.svc.cluster.local.', 0, /is the agent team1\/weather/],
  ['10.0.0.7:8080', 0, /is the agent team1\/weather/],
  ['https://weather.example/', 0, /team1\/weather \(Deployment weather\), by its own card/],
  ['http://front.team2.svc', 1, /does not match the Service, a pod or the card of any agent/],
  ['https://front.example.com', 1, /ask for the Service behind it/],
] as const) {
  test(`why ${url} exits with ${code}`, async (t) => {
    const told = await (await cluster(t, addressed))('why', url);
    assert.equal(told.code, code, told.err);
    assert.match(told.out + told.err, said);
  });
}

test('wrong usage is told before the cluster is asked', async () => {
  assertUsageError(await cli(['why']), 'give the name or URL of an agent, a request id or a trace id');
  assertUsageError(await cli(['why', 'the weather agent']), /is not a name, URL or id\. An id contains only ASCII/);
  assertUsageError(await cli(['why', 'AB12']), /Give at least 8 characters of the id/);
  assertUsageError(await cli(['why', 'http://']), /is not a URL/);
  assertUsageError(await cli(['why', requestId, '--since', 'yesterday']), /--since: "yesterday" is not a duration/);
});

test('for an unknown id it says how far back the logs go, and suggests --since only where that can help', async (t) => {
  const told = async (begins: string) =>
    (await (await cluster(t, { logs: { weather: [refusal] }, begins }))('why', 'ffffffff')).err;
  const lately = `${new Date(Date.now() - 600_000).toISOString().slice(0, 19)}Z`;
  const rotated = await told(lately);
  assert.ok(
    rotated.includes(`pod team1/weather-abc-1 goes back only to ${lately}, because the kubelet has rotated it`),
  );
  assert.doesNotMatch(rotated, /--since/);
  const whole = await told(at(200));
  assert.match(whole, /Look further back with --since/);
  assert.doesNotMatch(whole, /rotated/);
});
