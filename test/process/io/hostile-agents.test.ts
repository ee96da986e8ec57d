/** Agents that lie, stall, flood or redirect: each fetch fails with its reason and closes its connection. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { deflateSync, gzipSync } from 'node:zlib';
import { createFetcher } from '../../../runtime/features/agent-card/fetching/fetch.ts';
import type { FetchResult } from '../../../runtime/polling/types.ts';
import {
  type Agent,
  type Answering,
  agent,
  rawAgent,
  send,
  withoutEnd,
} from '../../runtime/features/agent-card/agents.ts';
import { mebibyte, rows, zeros } from './hostile-rows.ts';

const newPath = '/.well-known/agent-card.json';

/** A long timeout, except where the timeout is under test, so that machine load cannot change the reason. */
const patientMs = 600_000;

async function outcome({ endpoint }: Agent, timeoutMs = patientMs): Promise<FetchResult> {
  const ask = createFetcher({ timeoutMs, reach: ({ address, port }) => ({ address, port }) });
  return ask(endpoint, undefined, new AbortController().signal);
}

for (const { what, answer, raw, reason, cause, timeoutMs } of rows)
  test(`${what}: ${reason}`, async (t) => {
    const one =
      raw === undefined ? await agent(t, answer === undefined ? {} : { '*': answer }) : await rawAgent(t, raw);
    const result = await outcome(one, timeoutMs);
    assert.equal(result.kind === 'failed' ? result.reason : result.kind, reason);
    const message = result.kind === 'failed' ? result.message : '';
    assert.match(message, cause);
    assert.ok(message.startsWith(`http://127.0.0.1:${one.endpoint.port}`), message);
    // oxlint-disable-next-line no-control-regex -- they are what is looked for
    assert.ok(message.length <= 500 && !/[\u0000-\u001f\u007f-\u009f]/.test(message), message);
    await one.quiet();
  });

test('a bomb is not inflated to its end, and a stream is not read to its end', async (t) => {
  const endless = async (headers: Readonly<Record<string, string>>, chunk: Uint8Array): Promise<number> => {
    const one = await agent(t, { '*': (response) => withoutEnd(response.writeHead(200, headers), chunk) });
    await outcome(one);
    await one.quiet();
    return one.written();
  };
  // The count includes both sides' kernel buffers, which hold a few MiB.
  assert.ok((await endless({}, Buffer.alloc(65_536, ' '))) < 32 * mebibyte);
  assert.ok((await endless({ 'content-encoding': 'gzip' }, zeros)) < 32 * mebibyte);
});

test('a card is read in every content encoding', async (t) => {
  const card = '{"name":"Weather"}';
  const bodies = { gzip: gzipSync(card), deflate: deflateSync(card), identity: Buffer.from(card) };
  for (const [encoding, body] of Object.entries(bodies)) {
    const one = await agent(t, { [newPath]: send(body, { 'content-encoding': encoding }) });
    const result = await outcome(one);
    assert.equal(result.kind === 'document' ? Buffer.from(result.body).toString() : result, card);
  }
});

test('exactly the limit is read, one byte more is not', async (t) => {
  const sized = (size: number): Answering => send(`{"name":"${'x'.repeat(size - 11)}"}`);
  assert.equal((await outcome(await agent(t, { '*': sized(mebibyte) }))).kind, 'document');
  assert.deepEqual(reasonOf(await outcome(await agent(t, { '*': sized(mebibyte + 1) }))), 'TooLarge');
});

test('what an agent sends is quoted without its escapes', async (t) => {
  const location = 'http://x\u001b[31m\u009b/';
  const one = await rawAgent(t, (socket) =>
    socket.end(Buffer.from(`HTTP/1.1 200 OK\r\ncontent-encoding: zs\u009btd\u00ff\r\n\r\n${location}`, 'latin1')),
  );
  const result = await outcome(one);
  assert.match(result.kind === 'failed' ? result.message : '', /compressed as zs tdÿ, which is not supported$/);
});

test('a port that nobody listens on refuses the connection', async (t) => {
  const one = await agent(t, {});
  one.close();
  assert.deepEqual(await outcome(one), {
    kind: 'failed',
    reason: 'ConnectionFailed',
    message: `http://127.0.0.1:${one.endpoint.port}${newPath} (pod weather-1, Service weather, port a2a) cannot be reached: the connection is refused`,
  });
});

function reasonOf(result: FetchResult): string {
  return result.kind === 'failed' ? result.reason : result.kind;
}
