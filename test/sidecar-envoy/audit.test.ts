/** The audit lines of a whole sidecar with a real Envoy, as they come out of its standard output. */

import assert from 'node:assert/strict';
import http from 'node:http';
import { after, test } from 'node:test';
import type { AuditLine } from '../../runtime/api/activity.ts';
import { until } from '../runtime/process/fixtures.ts';
import { request } from './client.ts';
import { issuerOf, startLivePod, tokenOf } from './live-bed.ts';

const pod = await startLivePod({ env: { WORKLOAD_NAME: 'weather', ACCESS_LOG: 'on' } });
after(() => pod.stop());
const { ip, gateway } = pod.namespace;
const url = `http://${ip}:8080`;
const headers = { authorization: `Bearer ${await tokenOf('a', { preferred_username: 'alice', azp: 'web-ui' })}` };

/** Whole lines alone. */
const linesOf = (log: string) =>
  pod
    .log()
    .split('\n')
    .slice(0, -1)
    .filter((line) => line.includes(`"log":"${log}"`));

/** An outgoing call has the id of the call that it serves. */
async function lineOf(requestId: unknown, log = 'audit', direction = 'inbound'): Promise<AuditLine> {
  const parts = [`"requestId":"${String(requestId)}"`, `"direction":"${direction}"`];
  const find = () => linesOf(log).find((line) => parts.every((part) => line.includes(part)));
  await until(() => find() !== undefined, pod.log);
  return JSON.parse(find() ?? '') as AuditLine;
}

const idIn = (body = '') => (JSON.parse(body) as { readonly request_id: string }).request_id;

test('the request id of a refusal is the one in its line, in both directions', async () => {
  const inbound = await request(`${url}/mcp?key=1`);
  const requestId = idIn(inbound.body);
  assert.equal(inbound.headers['x-request-id'], requestId);
  const { reason, status, target, path } = await lineOf(requestId);
  assert.deepEqual([reason, status, target, path], ['no-token', 401, 'team1/weather', '/mcp']);
  await lineOf(requestId, 'access');

  await request(url, { headers });
  const outbound = await pod.agent.call({ url: `http://${gateway}:9/`, headers });
  const line = await lineOf(idIn(outbound.body), 'audit', 'outbound');
  assert.deepEqual([line.reason, line.user, line.caller, line.target], ['no-route', 'alice', 'team1/weather', gateway]);
});

test('a change of audit.user holds for the next call, and a quarantine has lines', async () => {
  await pod.put('settings', { AUDIT_USER: 'id' });
  await request(url, { headers: { ...headers, 'x-request-id': 'by-id' } });
  assert.equal((await lineOf('by-id')).user, 'user-1');
  await pod.put('quarantine', { reason: 'leaks' });
  await pod.untilReady();
  assert.equal((await lineOf(idIn((await request(url)).body))).reason, 'closed');
  await pod.put('quarantine', null);
});

test('the sidecar answers where to log in, until that is left to the application', async () => {
  const path = '/.well-known/oauth-protected-resource/mcp';
  const challenge = (await request(`${url}/mcp`)).headers['www-authenticate'];
  assert.equal(challenge, `Bearer realm="rossoctl", resource_metadata="${url}${path}"`);
  const answer = await request(url + path);
  const { 'content-type': type, 'cache-control': caching } = answer.headers;
  assert.deepEqual([answer.status, type, caching], [200, 'application/json', 'no-store']);
  assert.deepEqual(JSON.parse(answer.body), {
    resource: `${url}/mcp`,
    authorization_servers: [issuerOf('a')],
    bearer_methods_supported: ['header'],
  });
  await pod.put('settings', { INBOUND_RESOURCE_METADATA: 'application', BYPASS_PATHS: '["/.well-known/*"]' });
  assert.equal((await request(url + path)).json().path, path);
});

test('while nobody reads standard output, calls are answered and settings change; then every line is whole', async (t) => {
  const agent = new http.Agent({ keepAlive: true });
  t.after(() => agent.destroy());
  await pod.put('settings', { AUDIT_LINES_PER_SECOND: '10000' });
  pod.stdout()?.pause();
  const long = 'x'.repeat(256);
  const big = { agent, headers: { host: long, 'mcp-method': long, 'mcp-protocol-version': long } };
  const isSumming = async () =>
    /audit_lines_total\{result="summed"\} [1-9]/.test((await pod.health('/metrics')).body ?? '');
  let calls = 0;
  await until(async () => {
    for (const end = calls + 200; calls < end; calls += 1)
      assert.equal((await request(`${url}/${long}`, big)).status, 401);
    return isSumming();
  });
  await pod.put('settings', { AUDIT_USER: 'name' });
  assert.equal((await request(url, { headers })).status, 200);

  pod.stdout()?.resume();
  await until(async () => {
    await request(url, { headers: { 'x-request-id': 'read-again' } });
    return linesOf('audit').some((line) => line.includes('read-again'));
  });
  for (const line of pod.log().split('\n').slice(0, -1)) assert.doesNotThrow(() => JSON.parse(line), line);
});
