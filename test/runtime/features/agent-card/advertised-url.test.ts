/** Which URLs of cards are reported as useless to other pods. */

import assert from 'node:assert/strict';
import test from 'node:test';
import type { JsonObject } from '../../../../runtime/encoding/strict-json.ts';
import { decide } from '../../../../runtime/features/agent-card/decide.ts';
import type { Observed } from '../../../../runtime/features/agent-card/observed.ts';
import { after, condition, endpoint, messageOf, now, observed, valid } from './card-fixtures.ts';
import { service } from './endpoint-fixtures.ts';

const services = [service('weather', { ports: [{ port: 8080 }] }), service('direct', { clusterIP: 'None' })];

function advertising(url: string, more: Partial<Observed> = {}): Observed {
  const document = { card: {}, cardHash: 'h', agent: { url } };
  return observed({ services, assessment: { kind: 'read', document, verification: valid }, ...more });
}

const urls = {
  'False/LocalAddress': [
    'http://0.0.0.0:8000/',
    'HTTP://LocalHost',
    'http://a.localhost./',
    'https://127.1.2.3/a2a',
    'http://[::]:8000',
    'http://[0:0::1]/',
    'http://[::ffff:127.0.0.1]/',
    'localhost:50051',
    'grpc://0.0.0.0:50051',
    'dns:///localhost:50051',
  ],
  'False/PortNotServed': ['http://weather/', 'http://weather.team1:8000', 'https://weather.team1.svc.cluster.local'],
  'False/InvalidUrl': ['/a2a', 'http://:8000/', 'http://:::8000/', 'http://weather:${PORT}/'],
  absent: [
    'http://weather.team1.svc:8080/',
    'weather:8080',
    'http://direct:9/',
    'http://weather.other:1/',
    'https://localhost.example/',
    'http://127.0.0.1.example/',
  ],
};

for (const [expected, list] of Object.entries(urls)) {
  test(`Reachable is ${expected}, and the card is ready`, () => {
    for (const url of list) {
      const plan = decide(advertising(url), now);
      assert.deepEqual([condition(plan, 'Reachable'), condition(plan, 'Ready')], [expected, 'True/CardReady'], url);
    }
  });
}

test('every interface counts, in each form of the card', () => {
  const [good, bad] = [{ url: 'http://weather:8080/' }, { url: '0.0.0.0:50051' }];
  const cards: readonly JsonObject[] = [
    { supportedInterfaces: [good, bad] },
    { supported_interfaces: [good], ...bad },
    { ...good, additionalInterfaces: [good, bad] },
  ];
  for (const card of cards) {
    const document = { card, cardHash: 'h', agent: good };
    const plan = decide(observed({ services, assessment: { kind: 'read', document, verification: valid } }), now);
    assert.match(
      messageOf(plan, 'Reachable'),
      /URL 0\.0\.0\.0:50051 is a local address, so callers would connect to themselves/,
    );
  }
});

test('the message names the Service, or asks for one', () => {
  const message = (more: Partial<Observed>) =>
    messageOf(decide(advertising('http://0.0.0.0:8000/', more), now), 'Reachable');
  assert.match(
    message({}),
    /0\.0\.0\.0:8000\/ is a local address, so callers would connect to themselves\. .* weather\.team1\.svc:8080/,
  );
  assert.match(message({ endpointResult: { found: [{ ...endpoint, host: '10.0.0.1:8080' }] } }), /Create a Service/);
});

test('there is one event, and the condition stays while no pod is ready', () => {
  const before = advertising('http://localhost/');
  const plan = decide(before, now);
  assert.equal(plan.events?.find(({ reason }) => reason === 'LocalAddress')?.type, 'Warning');
  assert.deepEqual(decide(after(before, plan), now).events, []);
  const unready = { ...after(before, plan), endpointResult: { reason: 'WorkloadNotReady', message: '' } } as const;
  assert.equal(condition(decide(unready, now), 'Reachable'), 'False/LocalAddress');
});
