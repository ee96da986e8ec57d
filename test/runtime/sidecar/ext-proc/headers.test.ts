/** Tests the decoding of Envoy's request messages against the generated Protocol Buffers codec. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { endpointOf, endpointText, parseProcessingRequest } from '../../../../runtime/sidecar/ext-proc/headers.ts';
import { requestBytes } from './fixtures.ts';

const header = (key: string, value: string) => ({ key, rawValue: Buffer.from(value, 'latin1') });

const asked = requestBytes({
  request: {
    case: 'requestHeaders',
    value: {
      headers: {
        headers: [
          header(':method', 'POST'),
          header(':path', '/a?b=c'),
          header(':authority', 'agent:8080'),
          header('X-Twice', 'one'),
          header('x-twice', 'tw\u00f6'),
          { key: 'x-old', value: 'by value' },
          header('x-empty', ''),
        ],
      },
    },
  },
  attributes: {
    'envoy.filters.http.ext_proc': {
      'destination.address': '[fd00::1]:8080',
      'connection.mtls': true,
    },
  },
});

test('a request is converted to the input of the rules', () => {
  const { values, ...head } = parseProcessingRequest('inbound', asked)?.head ?? assert.fail();
  assert.deepEqual(head, {
    direction: 'inbound',
    method: 'POST',
    path: '/a?b=c',
    authority: 'agent:8080',
    destination: { address: 'fd00::1', port: 8080 },
    isTls: true,
    peer: undefined,
    hasBody: true,
  });
  assert.deepEqual(values('x-twice'), ['one', 'tw\u00f6']);
  assert.deepEqual(values('x-old'), ['by value']);
  assert.deepEqual(values('x-empty'), ['']);
  assert.deepEqual(values('x-none'), []);
});

test('absent attributes are undefined', () => {
  const message = requestBytes({ request: { case: 'requestHeaders', value: { endOfStream: true } } });
  const { method, destination, isTls, hasBody } = parseProcessingRequest('outbound', message)?.head ?? assert.fail();
  assert.deepEqual(
    { method, destination, isTls, hasBody },
    {
      method: '',
      destination: undefined,
      isTls: false,
      hasBody: false,
    },
  );
});

test('a message that is not about request headers gives undefined', () => {
  for (const name of ['requestBody', 'responseHeaders', 'responseBody', 'requestTrailers', 'responseTrailers']) {
    assert.equal(
      parseProcessingRequest('inbound', requestBytes({ request: { case: name, value: {} } })),
      undefined,
      name,
    );
  }
  assert.equal(parseProcessingRequest('inbound', requestBytes({})), undefined);
});

/** Field 1000 in each wire type: a number of ten bytes, 64 bits, a length, 32 bits. */
const unknownFields = ['c03effffffffffffffffff01', 'c13e1212121212121212', 'c23e021200', 'c53e12121212'];

test('whatever the generated codec writes is read back, and other fields are skipped', () => {
  const name = fc.oneof(fc.constantFrom(':path', 'authorization', 'Cookie'), fc.stringMatching(/^[a-zA-Z-]{0,150}$/));
  const value = fc.oneof(
    fc.uint8Array({ maxLength: 200, size: 'max' }).map((bytes) => Buffer.from(bytes).toString('latin1')),
    fc.constant('x'.repeat(20_000)),
  );
  const cases = fc.record({
    sent: fc.array(fc.tuple(name, value)),
    endOfStream: fc.boolean(),
    destination: fc.option(fc.record({ address: fc.oneof(fc.ipV4(), fc.ipV6()), port: fc.nat(65_535) })),
    mtls: fc.constantFrom(true, false, 'true', 1, null),
    others: fc.dictionary(fc.stringMatching(/^[a-z.]{1,9}$/), fc.oneof(fc.string(), fc.double(), fc.boolean())),
    unknown: fc.subarray(unknownFields),
  });
  const property = fc.property(cases, ({ sent, endOfStream, destination, mtls, others, unknown }) => {
    const address = destination === null ? {} : { 'destination.address': endpointText(destination) };
    const message = requestBytes({
      request: {
        case: 'requestHeaders',
        value: { headers: { headers: sent.map((it) => header(...it)) }, endOfStream },
      },
      attributes: { filter: { ...address, 'connection.mtls': mtls, ...others } },
      metadataContext: { filterMetadata: { filter: { 'connection.mtls': true } } },
      observabilityMode: true,
    });
    const { head, headers } =
      parseProcessingRequest('inbound', Buffer.concat([Buffer.from(unknown.join(''), 'hex'), message])) ??
      assert.fail();
    const grouped = Map.groupBy(sent, ([key]) => key.toLowerCase());
    assert.deepEqual(
      [...headers],
      [...grouped].map(([key, all]) => [key, all.map(([, text]) => text)]),
    );
    assert.deepEqual(
      [head.hasBody, head.isTls, head.destination],
      [!endOfStream, mtls === true, destination === null ? undefined : { ...destination }],
    );
  });
  fc.assert(property);
});

test('a truncated field, a group or an unterminated varint is an error', () => {
  const whole = requestBytes({
    request: { case: 'requestHeaders', value: { headers: { headers: [header('a', 'b')] } } },
  });
  const cut = Array.from({ length: whole.length - 1 }, (_, at) => whole.subarray(0, at + 1));
  const others = ['0b', '12020a050a030a0161', `08${'ff'.repeat(10)}01`, `12${'ff'.repeat(9)}01`];
  for (const bytes of [...cut, ...others.map((hex) => Buffer.from(hex, 'hex'))]) {
    assert.throws(() => parseProcessingRequest('inbound', bytes), /message/, bytes.toString('hex'));
  }
});

test('IPv4 and IPv6 endpoints are parsed', () => {
  assert.deepEqual(endpointOf('10.0.0.1:80'), { address: '10.0.0.1', port: 80 });
  assert.deepEqual(endpointOf('[::1]:443'), { address: '::1', port: 443 });
  for (const bad of ['', '10.0.0.1', '::1:443', '/run/a.sock', ':80', undefined])
    assert.equal(endpointOf(bad), undefined);
  assert.equal(endpointText({ address: '10.0.0.1', port: 80 }), '10.0.0.1:80');
  assert.equal(endpointText({ address: 'fd00::1', port: 80 }), '[fd00::1]:80');
});
