/** What leaves a pod, with a real Envoy: HTTP is decided, all else passes untouched, and what is decided cannot be talked around. */

import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import http from 'node:http';
import http2 from 'node:http2';
import net from 'node:net';
import { after, test } from 'node:test';
import tls from 'node:tls';
import { denied, pass, startBed, until } from './bed.ts';
import { toolTls } from './identities.ts';

const bed = await startBed();
after(() => bed.stop());

const requests: http.IncomingMessage[] = [];
const server = http.createServer((request, response) => {
  requests.push(request);
  response.end('tool');
});
server.on('connect', (request, socket) => {
  requests.push(request);
  socket.end('HTTP/1.1 200 OK\r\n\r\n');
});
/** On all addresses, for IPv6 and for other beds. */
const listening = (server: net.Server) => bed.listening(server, '::');
const toolPort = await listening(server);
const tlsPort = await listening(tls.createServer(toolTls, (socket) => socket.end('over TLS')));

test('a call passes as it was made, with the headers that were decided', async () => {
  bed.rule('outbound', () => ({ ...pass, set: { authorization: 'Bearer for-the-tool' } }));
  const url = `http://${bed.namespace.gateway}:${toolPort}/a//b%2Fc?x=1`;
  const headers = { host: 'tool.test', authorization: 'Bearer of-the-user', 'x-envoy-max-retries': '3' };
  const result = await bed.agent.call({ url, headers });
  assert.deepEqual([result.status, result.body], [200, 'tool']);
  const seen = requests.at(-1);
  assert.equal(seen?.url, '/a//b%2Fc?x=1');
  assert.equal(seen?.headers.host, 'tool.test');
  assert.equal(seen?.headers.authorization, 'Bearer for-the-tool');
  assert.equal(seen?.headers['x-envoy-max-retries'], undefined);
  assert.equal(seen?.headers['x-forwarded-for'], undefined, 'the address of a pod is nobody else’s business');
  assert.equal(result.headers?.['server'], undefined);
  const head = bed.heads.at(-1);
  assert.equal(head?.direction, 'outbound');
  assert.equal(head?.authority, 'tool.test');
  assert.deepEqual(head?.destination, { address: bed.namespace.gateway, port: toolPort });
});

test('a call by HTTP/2, as gRPC makes it, is decided and stays HTTP/2', async () => {
  bed.rule('outbound', () => ({ ...pass, set: { authorization: 'Bearer for-the-tool' } }));
  const server = http2.createServer((request, response) => {
    response.end(`${request.httpVersion} ${request.headers.authorization}`);
  });
  const url = `http://${bed.namespace.gateway}:${await listening(server)}/a2a.A2AService/GetTask`;
  const result = await bed.agent.call({ url, isHttp2: true });
  assert.deepEqual([result.status, result.body], [200, '2.0 Bearer for-the-tool']);
  assert.equal(bed.heads.at(-1)?.path, '/a2a.A2AService/GetTask');
});

test('a refusal never reaches the tool', async () => {
  bed.rule('outbound', () => denied);
  const count = requests.length;
  const result = await bed.agent.call({ url: bed.outsideUrl(toolPort) });
  assert.equal(result.status, 401);
  const id = result.headers?.['x-request-id'];
  assert.match(String(id), /^[\da-f-]{36}$/);
  assert.deepEqual(JSON.parse(result.body ?? ''), { error: 'invalid_token', error_description: 'No.', request_id: id });
  assert.equal(requests.length, count);
});

test('a request goes where the decision says, whatever it was dialled; a header that asks for it does nothing', async () => {
  bed.rule('outbound', ({ values }) => ({
    ...pass,
    ...(values('x-elsewhere').length > 0 && { destination: { address: bed.namespace.gateway, port: toolPort } }),
  }));
  const other = http.createServer((_request, response) => response.end('other'));
  const dialled = `http://[${bed.namespace.gateway6}]:${await listening(other)}/`;
  const tellsEnvoy = { 'x-envoy-original-dst-host': `${bed.namespace.gateway}:${toolPort}` };
  assert.equal((await bed.agent.call({ url: dialled, headers: tellsEnvoy })).body, 'other');
  assert.equal((await bed.agent.call({ url: dialled, headers: { 'x-elsewhere': '1' } })).body, 'tool');
  assert.equal((await bed.agent.call({ url: dialled })).body, 'other');
});

test('TLS passes untouched and is counted', async () => {
  const count = bed.heads.length;
  const result = await bed.agent.connect({ host: bed.namespace.gateway, port: tlsPort, isTls: true });
  assert.equal(result.body, 'over TLS');
  assert.equal(result.peer, new X509Certificate(toolTls.cert).fingerprint256, 'the certificate is the tool’s own');
  assert.equal(bed.heads.length, count);
  assert.equal(await bed.stat('tcp.outbound_tls.downstream_cx_total'), 1);
  await until(() => bed.access.some((line) => line['log'] === 'connection' && line['serverName'] === 'tool.test'));
});

test('a protocol in which the server speaks first passes: at once on its own port, and in time on any other', async () => {
  const greet = () => net.createServer((socket) => socket.end('220 ready\r\n'));
  const host = bed.namespace.gateway;
  const usual = await bed.agent.connect({ host, port: await bed.listening(greet(), host, 3306) });
  assert.equal(usual.body, '220 ready\r\n');
  await using quick = await startBed({ intent: { limits: { inspectSeconds: 1 } } });
  const odd = await quick.agent.connect({ host: quick.namespace.gateway, port: await listening(greet()) });
  assert.equal(odd.body, '220 ready\r\n');
  assert.equal(await quick.stat('listener.outbound.downstream_pre_cx_timeout'), 1);
});

test('what is neither HTTP nor TLS passes by its first bytes', async () => {
  const port = await listening(net.createServer((socket) => socket.pipe(socket)));
  const result = await bed.agent.connect({ host: bed.namespace.gateway, port, send: '*1\r\n$4\r\nPING\r\n' });
  assert.equal(result.body, '*1\r\n$4\r\nPING\r\n');
});

test('where plain TCP is refused it passes on named ports alone; HTTP is decided and TLS passes on all', async () => {
  const echo = () => net.createServer((socket) => socket.pipe(socket));
  const [named, other] = [await listening(echo()), await listening(echo())];
  await using limited = await startBed({ intent: { plainTcpPorts: [named, toolPort] } });
  const gateway = limited.namespace.gateway;
  const words = 'SPEAK agent\r\n\r\n';
  assert.equal((await limited.agent.connect({ host: gateway, port: named, send: words })).body, words);
  const refused = await limited.agent.connect({ host: gateway, port: other, send: words });
  assert.deepEqual([refused.body ?? '', refused.body === words], ['', false]);
  const leading = await limited.agent.connect({ host: gateway, port: other, send: '\r\nGET / HTTP/1.1\r\n\r\n' });
  assert.equal(leading.body ?? '', '');
  const tunnelled = await limited.agent.connect({ host: gateway, port: tlsPort, isTls: true });
  assert.equal(tunnelled.body, 'over TLS');
  const decided = await limited.agent.call({ url: `http://${gateway}:${toolPort}/` });
  assert.equal(decided.status, 200);
  assert.equal(limited.heads.at(-1)?.direction, 'outbound');
  assert.equal(await limited.stat('tcp.outbound_refused.downstream_cx_total'), 2);
});

test('CONNECT to a proxy of the application’s choice is decided and passes', async () => {
  bed.rule('outbound', () => pass);
  const url = `http://${bed.namespace.gateway}:${toolPort}`;
  const result = await bed.agent.call({ url, method: 'CONNECT', headers: { host: 'api.test:443' } });
  assert.equal(result.status, 200);
  assert.equal(requests.at(-1)?.method, 'CONNECT');
  assert.equal(bed.heads.at(-1)?.method, 'CONNECT');
});

test('statistics do not grow with what is called', async () => {
  bed.rule('outbound', () => pass);
  const size = async () => (await bed.admin.get('/stats/prometheus')).body.split('\n').length;
  const call = (n: number) =>
    bed.agent.call({ url: `http://${bed.namespace.gateway}:${toolPort}/${n}`, headers: { host: `h${n}.test` } });
  await call(0);
  const before = await size();
  for (let n = 1; n <= 20; n += 1) await call(n);
  assert.equal(await size(), before);
});
