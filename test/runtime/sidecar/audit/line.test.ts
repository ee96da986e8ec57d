/** What the line of a decision says, with the real rules. */

import assert from 'node:assert/strict';
import test from 'node:test';
import { closedRules } from '../../../../runtime/sidecar/live/refusals.ts';
import { noSignal } from '../../process/fixtures.ts';
import { key } from '../inbound/bed.ts';
import { bearer, type HeadSpec, head, nowSeconds, signed, testKey } from '../inbound/fixtures.ts';
import { allowed, auditBed, factsOf } from './bed.ts';
import { rulesBed } from './rules-bed.ts';

const alice = { preferred_username: 'alice', azp: 'web-ui', sid: 's1' };
const tokenOf = async (claims = {}, signer = key) => bearer(await signed(signer, { claims: { ...alice, ...claims } }));
const forged = await tokenOf({}, await testKey('k1'));
const planner = 'spiffe://cluster.local/ns/team1/sa/planner';

async function bed(given?: Awaited<ReturnType<typeof rulesBed>>) {
  const rules = given ?? (await rulesBed());
  const { record, lines } = auditBed();
  return async (spec: HeadSpec) => {
    record(await rules[spec.direction ?? 'inbound'](head(spec), noSignal), spec);
    return lines()[0];
  };
}

test('an inbound line says who called what, for whom', async () => {
  const lineOf = await bed();
  const mcp = { 'mcp-method': 'tools/call', 'mcp-name': 'get_weather', 'mcp-protocol-version': '2026-07-28' };
  const spec = { method: 'POST', path: '/mcp?key=1', peer: planner, headers: { ...(await tokenOf()), ...mcp } };
  const line = {
    log: 'audit',
    time: '2026-01-02T03:04:05.000Z',
    decision: 'allow',
    reason: 'token',
    direction: 'inbound',
    user: 'alice',
    caller: planner,
    client: 'web-ui',
    target: 'team1/weather',
    method: 'POST',
    host: 'agent-a:8000',
    path: '/mcp',
    mcpMethod: 'tools/call',
    mcpName: 'get_weather',
    mcpVersion: '2026-07-28',
    requestId: 'r1',
  };
  assert.deepEqual(await lineOf(spec), line);
  assert.deepEqual(await lineOf({ ...spec, peer: undefined }), { ...line, caller: 'web-ui', requestId: 'r2' });
});

test('an outbound line names the route, and a refusal its sentence', async () => {
  const lineOf = await bed();
  assert.deepEqual(await lineOf({ direction: 'outbound', authority: 'A.Evil:81' }), {
    log: 'audit',
    time: '2026-01-02T03:04:05.000Z',
    decision: 'refuse',
    reason: 'denied',
    rule: '**.evil',
    status: 403,
    description: 'the routes of this agent do not let it call this host',
    direction: 'outbound',
    caller: 'team1/weather',
    target: 'a.evil',
    method: 'GET',
    host: 'A.Evil:81',
    path: '/',
    requestId: 'r1',
  });
});

test('a user is named only from a token whose signature was checked', async () => {
  const lineOf = await bed();
  const who = async (spec: HeadSpec) => lineOf(spec).then((line) => `${line?.reason} ${line?.user} ${line?.client}`);
  const out = (authority: string, headers: HeadSpec['headers']) => who({ direction: 'outbound', authority, headers });
  assert.equal(await who({ headers: forged }), 'signature undefined undefined');
  assert.equal(await who({ headers: await tokenOf({ exp: nowSeconds - 60 }) }), 'expired undefined undefined');
  assert.equal(await who({ headers: await tokenOf({ aud: 'other' }) }), 'audience alice web-ui');
  assert.equal(await out('legacy', forged), 'passthrough undefined undefined');
  assert.equal(await out('picky', forged), 'refused undefined undefined');
  const good = await tokenOf();
  assert.equal(await out('a.evil', good), 'denied undefined undefined');
  assert.equal(await out('maps.tools.svc', good), 'exchange alice undefined', 'the identity provider has checked it');
  assert.equal(await who({ headers: good }), 'token alice web-ui');
  assert.equal(await out('a.evil', good), 'denied alice undefined', 'this pod has checked it');
});

const holders: readonly (readonly [what: string, claims: object, user: string | undefined])[] = [
  ['without a name, sub', { preferred_username: undefined }, 'user-1'],
  ["nobody in a client's own token", { sub: 'web-ui' }, undefined],
  [
    "nobody for Keycloak's service account",
    { preferred_username: 'service-account-web-ui', sid: undefined },
    undefined,
  ],
  ['a person who took such a name', { preferred_username: 'service-account-web-ui' }, 'service-account-web-ui'],
  ['one clean line of text', { preferred_username: '\u001b[2Jé\n{"log":\u202e' }, 'é {"log":'],
  ['cut at 256 characters', { preferred_username: 'é'.repeat(300) }, `${'é'.repeat(255)}…`],
];
for (const [what, claims, user] of holders) {
  test(`the user is ${what}`, async () => {
    const line = await (await bed())({ headers: await tokenOf(claims) });
    assert.deepEqual([line?.user, line?.caller], [user, 'web-ui']);
  });
}

test('audit.user chooses how the user is named', () => {
  const named = (['name', 'id', 'hash', 'none'] as const).map((user) => {
    const { record, lines } = auditBed({ user });
    record(allowed(factsOf('alice')));
    return lines()[0]?.user;
  });
  assert.deepEqual(named, ['alice', 'id-alice', 'hash-alice', undefined]);
});

const encoded = (text: string) => `=?base64?${Buffer.from(text).toString('base64')}?=`;
const names: readonly (readonly [method: string, sent: string | string[], name: string | undefined])[] = [
  ['tools/call', encoded('météo\r\n'), 'météo'],
  ['tools/call', ['read', 'delete'], 'read,delete'],
  ['prompts/get', 'greeting', 'greeting'],
  ['resources/read', encoded('postgres://me:pw@db:5432/cities?password=pw#top'), 'postgres://db:5432/cities'],
  ['resources/read', 'file:///etc/motd', 'file:///etc/motd'],
  ['resources/read', 'data:text/plain,content', 'data:'],
  ['tasks/get', 'task-id', undefined],
];
for (const [method, sent, name] of names) {
  test(`the name of ${method} ${String(sent)} is ${name}`, () => {
    const { record, lines } = auditBed();
    record(allowed(), { headers: { 'mcp-method': method, 'mcp-name': sent } });
    assert.equal(lines()[0]?.mcpName, name);
  });
}

test("open paths and the resource's metadata have no line", async () => {
  const lineOf = await bed();
  assert.equal(await lineOf({ path: '/healthz' }), undefined);
  assert.equal(await lineOf({ path: '/.well-known/oauth-protected-resource' }), undefined);
});

test('in quarantine every refusal has a line, and a probe has none', async () => {
  const lineOf = await bed(closedRules([{ port: 8000, path: '/probe' }]));
  const line = await lineOf({ peer: planner });
  assert.deepEqual([line?.reason, line?.caller], ['closed', planner]);
  assert.equal((await lineOf({ direction: 'outbound' }))?.reason, 'closed');
  assert.equal(await lineOf({ path: '/probe' }), undefined);
});
