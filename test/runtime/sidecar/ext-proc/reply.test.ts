/** Tests the encoding of decisions against the generated Protocol Buffers codec. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { create, fromBinary, type JsonValue, toBinary, toJson } from '@bufbuild/protobuf';
import * as fc from 'fast-check';
import type { Decision } from '../../../../runtime/sidecar/decision.ts';
import { reply } from '../../../../runtime/sidecar/ext-proc/reply.ts';
import { responseType as type } from './fixtures.ts';

const base64 = (text: string) => Buffer.from(text, 'latin1').toString('base64');

const stamp = { requestId: 'r-1' };

const cases: readonly {
  readonly what: string;
  readonly decision: Decision;
  readonly headers?: readonly string[];
  readonly expected: JsonValue;
}[] = [
  {
    what: 'pass as it is',
    decision: { kind: 'pass', reason: 'bypass' },
    expected: { requestHeaders: { response: { headerMutation: {} } } },
  },
  {
    what: 'headers set replace all of that name; reserved ones of the client go',
    decision: {
      kind: 'pass',
      reason: 'ok',
      set: { authorization: 'Bearer \u00fc' },
      remove: ['x-a', 'x-rossoctl-user'],
    },
    headers: ['authorization', 'x-rossoctl-user', 'x-envoy-retry-on', 'x-envoyer', 'x-b'],
    expected: {
      requestHeaders: {
        response: {
          headerMutation: {
            setHeaders: [
              {
                header: { key: 'authorization', rawValue: base64('Bearer \u00fc') },
                appendAction: 'OVERWRITE_IF_EXISTS_OR_ADD',
              },
            ],
            removeHeaders: ['x-rossoctl-user', 'x-envoy-retry-on', 'x-a', 'authorization'],
          },
        },
      },
    },
  },
  {
    what: 'somewhere else',
    decision: { kind: 'pass', reason: 'exchanged', destination: { address: 'fd00::2', port: 8443 } },
    expected: {
      requestHeaders: { response: { headerMutation: {} } },
      dynamicMetadata: { rossoctl: { destination: '[fd00::2]:8443' } },
    },
  },
  {
    what: 'by mutual TLS, and somewhere else: the route is chosen again',
    decision: { kind: 'pass', reason: 'x', isMtls: true, destination: { address: '10.0.0.2', port: 80 } },
    expected: {
      requestHeaders: { response: { headerMutation: {}, clearRouteCache: true } },
      dynamicMetadata: { rossoctl: { destination: '10.0.0.2:80', mtls: true } },
    },
  },
  {
    what: 'a refusal',
    decision: {
      kind: 'refuse',
      reason: 'bad token!',
      status: 401,
      error: 'invalid_token',
      description: 'The token has ended.',
      headers: { 'www-authenticate': 'Bearer', 'content-type': 'text/html' },
    },
    headers: ['x-envoy-retry-on'],
    expected: {
      immediateResponse: {
        status: { code: 'Unauthorized' },
        headers: {
          setHeaders: [
            {
              header: { key: 'www-authenticate', rawValue: base64('Bearer') },
              appendAction: 'OVERWRITE_IF_EXISTS_OR_ADD',
            },
            {
              header: { key: 'content-type', rawValue: base64('application/json') },
              appendAction: 'OVERWRITE_IF_EXISTS_OR_ADD',
            },
            { header: { key: 'x-request-id', rawValue: base64('r-1') }, appendAction: 'OVERWRITE_IF_EXISTS_OR_ADD' },
          ],
        },
        body: base64('{"error":"invalid_token","error_description":"The token has ended.","request_id":"r-1"}\n'),
        details: 'rossoctl_bad_token_',
      },
    },
  },
];

for (const { what, decision, headers = [], expected } of cases) {
  test(`reply: ${what}`, () => {
    const names = new Map(headers.map((name) => [name, ['value']]));
    assert.deepEqual(toJson(type, fromBinary(type, Buffer.from(reply(decision, names, stamp), 'latin1'))), expected);
  });
}

const names = fc.stringMatching(/^[a-z][a-z-]{0,20}$/);
/** These lengths are close to those at which a varint needs one more byte. */
const lengths = fc.oneof(fc.nat(140), fc.integer({ min: 16_350, max: 16_400 }));
const values = fc
  .tuple(fc.uint8Array({ minLength: 1 }), lengths)
  .map(([fill, length]) => Buffer.alloc(length + 1, fill).toString('latin1'));
const headerSets = fc.dictionary(names, values, { maxKeys: 3 });

const options = (headers: Readonly<Record<string, string>>) =>
  Object.entries(headers).map(([key, value]) => ({
    header: { key, rawValue: Buffer.from(value, 'latin1') },
    appendAction: 2,
  }));

function assertBytes(decision: Decision, expected: object): void {
  const generated = Buffer.from(toBinary(type, create(type, { ...expected })));
  assert.equal(reply(decision, new Map(), stamp), generated.toString('latin1'));
}

test('a pass has the bytes that the generated codec writes', () => {
  const property = fc.property(headerSets, fc.array(names), fc.ipV4(), fc.boolean(), (set, remove, address, isMtls) => {
    const headerMutation = { setHeaders: options(set), removeHeaders: [...new Set([...remove, ...Object.keys(set)])] };
    assertBytes(
      { kind: 'pass', reason: 'x', set, remove, isMtls, destination: { address, port: 80 } },
      {
        response: { case: 'requestHeaders', value: { response: { headerMutation, clearRouteCache: isMtls } } },
        dynamicMetadata: { rossoctl: { destination: `${address}:80`, ...(isMtls ? { mtls: true } : {}) } },
      },
    );
  });
  fc.assert(property);
});

test('a refusal has the bytes that the generated codec writes', () => {
  const statuses = fc.integer({ min: 400, max: 599 });
  const property = fc.property(statuses, fc.string({ unit: 'binary' }), headerSets, (status, description, headers) => {
    const value = {
      status: { code: status },
      headers: { setHeaders: options({ ...headers, 'x-request-id': 'r-1', 'content-type': 'application/json' }) },
      body: Buffer.from(`${JSON.stringify({ error: 'e', error_description: description, request_id: 'r-1' })}\n`),
      details: 'rossoctl_r',
    };
    assertBytes(
      { kind: 'refuse', reason: 'r', status, error: 'e', description, headers },
      { response: { case: 'immediateResponse', value } },
    );
  });
  fc.assert(property);
});
