/** Random requests, full of secrets, go through the processor with the real rules. Nothing that is recorded of them holds one. */

import assert from 'node:assert/strict';
import test from 'node:test';
import * as fc from 'fast-check';
import { sha256Hex } from '../../../../runtime/encoding/digest.ts';
import { createRandomIds } from '../../../../runtime/process/random-ids.ts';
import type { Direction } from '../../../../runtime/sidecar/decision.ts';
import { createActiveCalls } from '../../../../runtime/sidecar/ext-proc/active-calls.ts';
import { createResponder } from '../../../../runtime/sidecar/ext-proc/respond.ts';
import type { Span } from '../../../../runtime/sidecar/trace/span.ts';
import { createTracer } from '../../../../runtime/sidecar/trace/tracer.ts';
import { requestBytes } from '../ext-proc/fixtures.ts';
import { key } from '../inbound/bed.ts';
import { nowSeconds, signed, testKey } from '../inbound/fixtures.ts';
import { traceSettings } from '../trace/fixtures.ts';
import { auditBed } from './bed.ts';
import { rulesBed } from './rules-bed.ts';

const claims = {
  preferred_username: 'alice',
  azp: 'web-ui',
  email: 'SECRET@example.com',
  sid: 'SECRET',
  scope: 'SECRET',
};
const changes = [
  {},
  { aud: 'SECRET' },
  { iss: 'https://SECRET' },
  { exp: nowSeconds - 60 },
  { typ: 'ID', nonce: 'SECRET' },
];
const tokens = await Promise.all([
  ...changes.map((change) => signed(key, { claims: { ...claims, ...change } })),
  signed(await testKey('SECRET'), { claims }),
]);
const digests = tokens.flatMap((token) => [token, `Bearer ${token}`]).map((text) => sha256Hex(text));
const secrets = [
  'SECRET',
  'secret',
  ...[...tokens.flatMap((token) => token.split('.').slice(1)), ...digests].map((text) => text.slice(0, 24)),
];

const token = fc.constantFrom(...tokens);
const around = (before: readonly string[], secret: fc.Arbitrary<string>) =>
  fc.tuple(fc.constantFrom(...before), secret).map((parts) => parts.join(''));
const secret = fc.oneof(
  token,
  fc.stringMatching(/^[ -~]{0,4}$/).map((noise) => `SECRET${noise}SECRET`),
);
const word = fc.constant('SECRET');
const uri = around(['https://api/x?key=', 'https://api/x#', 'data:text/plain,', 'file:///x;id='], secret);
const encoded = uri.map((text) => `=?base64?${Buffer.from(text).toString('base64')}?=`);

const mcp = fc.oneof(
  fc.record({
    'mcp-method': fc.constant('resources/read'),
    'mcp-name': fc.oneof(uri, encoded, fc.constant('ftp://me:SECRET@api/')),
  }),
  fc.record({ 'mcp-method': fc.constant('tools/call'), 'mcp-name': fc.oneof(fc.constant('get_weather'), token) }),
  fc.record({ 'mcp-method': fc.constant('tasks/get'), 'mcp-name': word }),
  fc.constant({}),
);
const anyHeaders =
  'content-type traceparent cookie baggage tracestate mcp-session-id mcp-param-city x-api-key referer user-agent proxy-authorization';
const request = fc.record({
  direction: fc.constantFrom<Direction>('inbound', 'outbound'),
  headers: fc
    .tuple(
      fc.record({
        ':method': fc.constantFrom('GET', 'POST'),
        ':authority': fc.constantFrom(
          'maps.tools.svc',
          'picky',
          'legacy',
          'a.evil',
          'other.example',
          'me:SECRET@legacy',
        ),
        ':path': fc.oneof(
          around(['/mcp?key=', '/mcp;jsessionid=', '/mcp#', '/%2f?', '/healthz?'], secret),
          around(['/mcp/'], token),
        ),
        authorization: fc.oneof(
          { arbitrary: around(['Bearer '], token), weight: 5 },
          { arbitrary: around(['Bearer ', 'Basic ', '', 'Bearer a, Bearer '], secret), weight: 2 },
        ),
      }),
      fc.dictionary(fc.constantFrom(...anyHeaders.split(' ')), secret),
      mcp,
    )
    .map((sets) => sets.flatMap((set) => Object.entries<string>(set))),
});

test('no secret of a request is in any line, span, metric or report', async () => {
  const bed = auditBed({ linesPerSecond: 100 });
  const { audit, clock, metrics, log } = bed;
  const spans: Span[] = [];
  const tracer = createTracer({
    ...bed,
    ids: createRandomIds(),
    settings: () => traceSettings({ endpoint: 'http://collector.invalid' }),
    sink: {
      admit: () => 'admitted',
      hasCollector: () => true,
      add: (more) => void spans.push(...more),
      drop: () => assert.fail('dropped'),
    },
  });
  const options = { rules: await rulesBed(), clock, metrics, log, trace: tracer.stamp, onDecided: audit.record };
  const activeCalls = createActiveCalls();
  const responders = {
    inbound: createResponder('inbound', options, activeCalls),
    outbound: createResponder('outbound', options, activeCalls),
  };
  const recorded: string[] = [];
  const assertClean = (...texts: readonly string[]): void => {
    for (const text of texts)
      assert.equal(
        secrets.find((each) => text.includes(each)),
        undefined,
        text,
      );
    recorded.push(...texts);
  };

  await fc.assert(
    fc.asyncProperty(request, async ({ direction, headers }) => {
      const list = headers.map(([name, value]) => ({ key: name, rawValue: Buffer.from(value) }));
      const message = requestBytes({ request: { case: 'requestHeaders', value: { headers: { headers: list } } } });
      const answered = Promise.withResolvers<string | number>();
      responders[direction](message, (answer): undefined => {
        answered.resolve(answer);
      });
      await answered.promise;
      activeCalls.allEnded();
      assertClean(...bed.written.splice(0), JSON.stringify(spans.splice(0)), JSON.stringify(audit.reports.current()));
    }),
    { numRuns: 400 },
  );
  audit.stop();
  assertClean(...bed.written, ...bed.logged, await metrics.text());
  const all = recorded.join('');
  for (const seen of [
    '"user":"alice"',
    '"user.hash":"',
    'url.full',
    '[token]',
    'https://api/x',
    'decisions_total',
    '"reason":"exchange"',
    '"reason":"audience"',
  ]) {
    assert.ok(all.includes(seen), seen);
  }
});
