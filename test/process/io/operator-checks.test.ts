/** The operator's checks of the identity provider, the collector, names and clocks, against servers of the test. No name is looked up. */

import assert from 'node:assert/strict';
import { after, describe, test } from 'node:test';
import type { CheckOutcome } from '../../../runtime/api/checks.ts';
import { compiledDefaults, type PlatformConfig } from '../../../runtime/config/schema/platform.ts';
import { issuerClock, podClocks } from '../../../runtime/operator/checks/clocks.ts';
import { collector } from '../../../runtime/operator/checks/collector.ts';
import { askIssuer } from '../../../runtime/operator/checks/issuer.ts';
import { dnsNames, unresolvedNames } from '../../../runtime/operator/checks/names.ts';
import { systemClock } from '../../../runtime/process/clock.ts';
import { offsetOf } from '../../../runtime/process/clock-offset.ts';
import { CodedError } from '../../../runtime/process/errors.ts';
import { waitTimeoutMs } from '../../support/engine-bed.ts';
import { type OutsideFaults, startOutsideServers } from '../../support/outside-servers.ts';

const outside = await startOutsideServers();
const { url, grpcEndpoint } = outside;

interface Case {
  readonly identity?: Partial<PlatformConfig['identity']>;
  readonly trace?: Partial<PlatformConfig['trace']>;
  readonly faults?: OutsideFaults;
}

const noAddress = () => Promise.reject(new CodedError('ENOTFOUND', 'no such name'));

/** `id result: message` of each check that is not ok. */
async function findings({ identity, trace, faults = {} }: Case): Promise<string> {
  outside.set(faults);
  const config = {
    ...compiledDefaults,
    identity: { ...compiledDefaults.identity, url, ...identity },
    trace: { ...compiledDefaults.trace, endpoint: grpcEndpoint, ...trace },
  };
  const unresolved = await unresolvedNames(config, noAddress, new AbortController().signal);
  const asking = { config, unresolved, clock: systemClock, timeoutMs: faults.hangs ? 50 : waitTimeoutMs };
  const { discovery, keys } = await askIssuer(asking);
  const all: Record<string, CheckOutcome> = {
    names: dnsNames(unresolved),
    issuer: discovery,
    keys,
    collector: await collector(asking),
  };
  return Object.entries(all)
    .filter(([, { result }]) => result !== 'ok')
    .map(([id, { result, message }]) => `${id} ${result}: ${message}`)
    .join('\n');
}

const seeIssuer = '\nkeys unknown: Not checked: see issuer\\.';
const http = { protocol: 'http', endpoint: url } as const;
const cases: readonly (readonly [what: string, Case, says: string])[] = [
  ['all is well', {}, ''],
  ['a collector takes traces by HTTP', { trace: http }, ''],
  [
    'the provider has a public name',
    { identity: { issuer: 'https://id.test/a' }, faults: { issuer: 'https://id.test/a' } },
    '',
  ],
  ['no trace is recorded', { trace: { endpoint: 'gone.test:1', sampling: { type: 'never', rate: 0 } } }, ''],
  ['the provider is in an outage', { faults: { status: 503 } }, `issuer failed: .*answers 503.*${seeIssuer}`],
  [
    'the realm is misspelt',
    { identity: { realm: 'defualt' } },
    `issuer failed: .*no realm defualt. Correct identity.realm.*${seeIssuer}`,
  ],
  [
    'the URL has a path too much',
    { identity: { url: `${url}/auth` } },
    `issuer failed: .*answers 404.*Set identity.url.*${seeIssuer}`,
  ],
  [
    'the issuer is another',
    { faults: { issuer: 'https://id.test/a' } },
    `issuer failed: .*itself https://id.test/a, .* of ${url}/realms/default. Set identity.issuer.*`,
  ],
  [
    'the keys are elsewhere',
    { identity: { jwksUrl: `${url}/keys` } },
    'keys failed: .*/keys answers 404.*Check identity.jwksUrl.',
  ],
  ['no key can check a token', { faults: { keys: { keys: [] } } }, 'keys failed: .*has no key that can check.*'],
  [
    'another provider has no discovery document',
    { identity: { provider: 'oidc', jwksUrl: `${url}/realms/default/protocol/openid-connect/certs` } },
    'issuer warning: .*without a discovery document.*',
  ],
  ['the collector refuses by gRPC', { faults: { refusesTraces: true } }, 'collector failed: .*gRPC status 16.*'],
  [
    'the collector refuses by HTTP',
    { trace: http, faults: { refusesTraces: true } },
    'collector failed: .*HTTP status 401.*',
  ],
  ['gRPC is sent to the port of HTTP', { trace: { endpoint: url } }, 'collector failed: .*trace.protocol.*'],
  [
    'HTTP is sent to the port of gRPC',
    { trace: { protocol: 'http' } },
    'collector failed: (?!.*undefined).*trace.protocol.*',
  ],
  [
    'both hang',
    { faults: { hangs: true } },
    `issuer failed: .*does not answer within.*${seeIssuer}\ncollector failed: .*no answer within.*`,
  ],
  [
    'both hang, by HTTP',
    { trace: http, faults: { hangs: true } },
    `issuer failed: .*${seeIssuer}\ncollector failed: .*no answer within.*`,
  ],
  [
    'a name has no address',
    { trace: { endpoint: 'otel.nowhere:4317' } },
    'names failed: The name otel.nowhere of trace.endpoint has no address.*\ncollector unknown: Not checked: see dns-names.',
  ],
  [
    "a name is one of each agent's namespace",
    { trace: { endpoint: 'otel:4317' } },
    'names unknown: .*their own namespace.*\ncollector unknown: .*',
  ],
  [
    'nothing is at the default addresses',
    { identity: compiledDefaults.identity, trace: compiledDefaults.trace },
    `issuer warning: No identity provider is at the default address.*${seeIssuer}`,
  ],
  [
    'traces are asked for, and nothing is at the default address',
    { trace: { ...compiledDefaults.trace, sampling: { type: 'always', rate: 1 } } },
    'collector warning: No collector is at the default address.*',
  ],
];

describe("the operator's checks", () => {
  after(outside.close);

  for (const [what, given, says] of cases) {
    test(what, async () => assert.match(await findings(given), new RegExp(`^${says}$`)));
  }

  test('an address that the discovery document names is not called', async () => {
    await findings({});
    assert.ok(outside.asked.length > 0 && !outside.asked.includes('/never-asked'));
  });

  test('a lookup that hangs is given up', async () => {
    const config = { ...compiledDefaults, identity: { ...compiledDefaults.identity, url: 'https://id.test' } };
    const unresolved = await unresolvedNames(config, () => new Promise(() => {}), AbortSignal.abort());
    assert.match(dnsNames(unresolved).message, /^The name id\.test of identity\.url gets no answer from DNS in time/);
  });

  test("a slow answer is no skew, and the operator's own clock does not count", () => {
    const at = (stated: number, answered: number) => offsetOf(stated * 1_000, new Date(0), new Date(answered * 1_000));
    assert.equal(issuerClock(at(100, 100), at(0, 0), compiledDefaults).result, 'ok');
    assert.equal(issuerClock(at(500, 0), at(500, 0), compiledDefaults).result, 'ok');
    assert.match(issuerClock(at(-100, 0), at(0, 0), compiledDefaults).message, /is 99 s behind the API server's/);
  });

  test('of skewed pods the worst of each namespace is named, for that namespace alone', () => {
    const skews = [
      ['a', 'worst', 90_000],
      ['a', 'bad', -40_000],
      ['b', 'fine', 30_000],
    ] as const;
    const [only, ...more] = podClocks(
      skews.map(([namespace, pod, clockSkewMs]) => ({ namespace, pod, clockSkewMs })),
      compiledDefaults,
    );
    assert.deepEqual([only?.namespace, only?.result, more], ['a', 'failed', []]);
    assert.match(only?.message ?? '', /^The clock of pod a\/worst is 90 s behind its issuer's/);
  });
});
