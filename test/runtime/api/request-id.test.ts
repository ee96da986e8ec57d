import assert from 'node:assert/strict';
import { test } from 'node:test';
import { hasId, mayHaveId, pastedId } from '../../../runtime/api/request-id.ts';

const requestId = '2f0a1c1e-7d3b-4c55-9d0e-3b1f6f0f7a11';
const traceId = '00f7651916cd43dd8448eb211c80319c';
const call = { requestId, traceId };
const other = { requestId: '99999999-7d3b-4c55-9d0e-3b1f6f0f7a11', traceId: `0${'9'.repeat(31)}` };
const long = `order-${'Ab1'.repeat(23)}`;

const found: readonly (readonly [string, string, { requestId: string; traceId?: string }?])[] = [
  ['a line of curl -i', `x-request-id: ${requestId}\r\n`],
  ['a line of curl -v', `< X-Request-Id: ${requestId}`],
  ['upper case', '2F0A1C1E-7D3B'],
  ['a value of JSON', `"${requestId}",`],
  ['a member of JSON', `"request_id": "${requestId}"`],
  ['a whole refusal', JSON.stringify({ error: 'no_route', error_description: 'no route', request_id: requestId })],
  ['a refusal within a log line', JSON.stringify({ message: JSON.stringify({ request_id: requestId }) })],
  ["Python's dictionary", `{'error': 'x', 'request_id': '${requestId}'}`],
  ['a field of logfmt', `level=warn request_id=${requestId} status=401`],
  ["a client's message", `A2AClientError: the token has expired (request id ${requestId})`],
  ['our own output', `Request ${requestId},`],
  ['a shortened id', '`2f0a1c1e…`'],
  ['typographic quotes', `“${requestId}”`],
  ['a trace id without its zeros', traceId.slice(2)],
  ['the beginning of one', 'F7651916'],
  ['a trace id without one of its zeros', traceId.slice(1)],
  ['a traceparent', `00-${traceId}-b7ad6b7169203331-01`],
  ['its header line in upper case', `TRACEPARENT: 00-${traceId.toUpperCase()}-B7AD6B7169203331-01`],
  ["B3's header", `b3: ${traceId}-b7ad6b7169203331-1`],
  ["Jaeger's header", `uber-trace-id: ${traceId.slice(2)}:b7ad6b7169203331:0:1`],
  ["MLflow's name of a trace", `tr-${traceId}`],
  ['an id that the sidecar has cut', long, { requestId: long.slice(0, 64) }],
  ['one in brackets', `{${long}}`, { requestId: `{${long}`.slice(0, 64) }],
  ["a gateway's id", 'Root=1-67891233-abcdef/+=', { requestId: 'Root=1-67891233-abcdef/+=' }],
  ['an id that begins like a label', 'request-id-12345678', { requestId: 'request-id-12345678' }],
  ['an id with a quote', 'ab"cd\\efgh', { requestId: 'ab"cd\\efgh' }],
  [
    'a traceparent as request id',
    `00-${traceId}-b7ad6b7169203331-01`,
    { requestId: `00-${traceId}-b7ad6b7169203331-01` },
  ],
];

for (const [form, pasted, wanted = call] of found) {
  test(`a call is found by ${form}`, () => {
    const read = pastedId(pasted);
    assert.ok('id' in read, JSON.stringify(read));
    assert.deepEqual(
      [hasId(wanted, read.id), mayHaveId(JSON.stringify(wanted), read.id), hasId(other, read.id)],
      [true, true, false],
    );
  });
}

test('zeros alone do not stand for every trace that begins with one', () => {
  assert.deepEqual([hasId(call, '00000000'), hasId(call, '0000000f')], [false, false]);
});

test('a text that can be no id is told so', () => {
  for (const text of ['the weather agent', 'größenwahn-123']) {
    assert.deepEqual(pastedId(text), { problem: 'An id contains only ASCII characters and no spaces.' });
  }
  for (const text of ['', '"2f0a1c"', 'x-request-id: 2f0a']) {
    assert.deepEqual(pastedId(text), { problem: 'Give at least 8 characters of the id.' });
  }
});
