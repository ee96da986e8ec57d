import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Pod } from '../../../../runtime/api/kubernetes.ts';
import { sidecarLevel, versionOf } from '../../../../runtime/api/sidecar-stream.ts';
import { documentOfEnvironment } from '../../../../runtime/config/injection/settings-document.ts';
import {
  authBridgeData,
  clientVariables,
  liveVariables,
} from '../../../../runtime/config/injection/sidecar-variables.ts';
import { type WantedSettings, wantedSettingsIn } from '../../../../runtime/config/injection/wanted-settings.ts';
import { mergeLayers } from '../../../../runtime/config/merge.ts';
import type { PartialConfig } from '../../../../runtime/config/schema/platform.ts';
import { keepPod } from '../../../../runtime/workload/keep-pod.ts';
import {
  containerOf,
  injectedPod,
  layers,
  type SnapshotParts,
  weatherRuntime,
} from '../../features/injection/fixtures.ts';
import { problem } from '../layer-values.ts';

function running(parts: SnapshotParts): Pod {
  const pod = injectedPod(parts);
  return keepPod({ ...pod, metadata: { ...pod.metadata, namespace: 'team1' } });
}

function wantedFor(pod: Pod, { gates, config, runtime = weatherRuntime() }: SnapshotParts): WantedSettings {
  const wanted = wantedSettingsIn(layers(gates, config), runtime, { pod, level: sidecarLevel });
  assert.ok('body' in wanted);
  return wanted;
}

/** As the kubelet resolves it. */
function environmentOf(parts: SnapshotParts): Readonly<Record<string, string | undefined>> {
  const data = authBridgeData(mergeLayers(layers(parts.gates, parts.config)));
  return Object.fromEntries(
    (containerOf(injectedPod(parts), 'envoy-proxy').env ?? []).map(({ name, value, valueFrom }) => [
      name,
      value?.replaceAll('$$', () => '$') ?? data[valueFrom?.configMapKeyRef?.key ?? ''],
    ]),
  );
}

const ca = `-----BEGIN CERTIFICATE-----\n${'A'.repeat(300)}\n-----END CERTIFICATE-----\n`;
const configs: readonly PartialConfig[] = [
  {},
  { identity: { clientAuth: 'spiffe', ca, allowedAudiences: ['a$(B)$$'], corsPreflights: 'allow' } },
  { identity: { clientAuth: 'service-account', realm: 'agents' }, trace: { sampling: { type: 'never' } } },
  { clientRegistration: { mode: 'sidecar' }, authBridge: { mode: 'proxy-sidecar' }, mtls: { mode: 'disabled' } },
  { tokenExchange: { audience: '', scopes: ['a', 'b'] }, proxy: { plainTcp: 'refuse', plainTcpPorts: [5432] } },
];

test('a pod that starts with the settings of now has the version that the operator wants', () => {
  const own = weatherRuntime({
    mtlsMode: 'permissive',
    identity: { clientRegistration: { keycloak: { realm: 'own' } } },
  });
  for (const config of configs) {
    for (let bits = 0; bits < 16; bits++) {
      const gates = { perWorkloadConfigResolution: !(bits & 1), clientRegistration: !(bits & 2) };
      const parts = { config, gates, csiDriver: !(bits & 4), runtime: bits & 8 ? own : weatherRuntime() };
      const { body, version, held } = wantedFor(running(parts), parts);
      const started = documentOfEnvironment(environmentOf(parts));
      assert.deepEqual({ body, version, held }, { body: started, version: versionOf(started), held: [] });
    }
  }
});

const url = 'http://keycloak.rossoctl-system.svc:8080';
const serving = (...realms: readonly string[]) => ({
  oauthClients: { registrars: realms.map((realm) => ({ url, realm })) },
});
const inRealm = ['identity.realm', 'identity.issuer', 'identity.jwksUrl', 'tokenExchange.tokenUrl'];
const proof = (clientAuth: 'spiffe' | 'service-account') => ({ identity: { clientAuth } });
const other = { identity: { realm: 'other' } };
const issuer = 'https://login.example/realms/default';

const moves: readonly (readonly [
  sentence: string,
  born: SnapshotParts,
  now: PartialConfig,
  held: readonly string[],
])[] = [
  ['a pod with a client of its owner’s moves to another realm', {}, other, []],
  ['and from its secret to its SPIFFE identity', {}, proof('spiffe'), []],
  ['but not if it has no identity', { csiDriver: false }, proof('spiffe'), ['identity.clientAuth']],
  [
    'a pod that started without a secret does not change to one',
    { config: proof('spiffe') },
    {},
    ['identity.clientAuth'],
  ],
  ['no running pod gets a ServiceAccount token', {}, proof('service-account'), ['identity.clientAuth']],
  ['or gives it up', { config: proof('service-account') }, {}, ['identity.clientAuth']],
  [
    'or another audience for it',
    { config: proof('service-account') },
    { identity: { clientAuth: 'service-account', issuer } },
    ['identity.issuer'],
  ],
  [
    'a pod with a ServiceAccount token takes other keys and authorities',
    { config: proof('service-account') },
    { identity: { clientAuth: 'service-account', jwksUrl: 'https://keys.example', ca } },
    [],
  ],
  [
    'a misspelt realm does not reach a pod whose client the operator registered',
    {},
    { ...other, ...serving('default') },
    inRealm,
  ],
  ['nor does a realm in which the operator registers', {}, { ...other, ...serving('other') }, inRealm],
  ['nor another proof there', {}, { ...proof('spiffe'), ...serving('default') }, ['identity.clientAuth']],
  ['a registered pod takes a corrected issuer', {}, { identity: { issuer, ca }, ...serving('default') }, []],
  [
    'a pod without a client follows to a served realm',
    { gates: { clientRegistration: false } },
    { ...other, ...serving('other') },
    [],
  ],
  [
    'a pod that registers itself keeps what its other container has read',
    { config: { clientRegistration: { mode: 'sidecar' } } },
    { identity: { ca } },
    ['identity.ca'],
  ],
];

for (const [sentence, born, now, expected] of moves) {
  test(sentence, () => {
    const { body, held } = wantedFor(running(born), { config: { ...now, tokenExchange: { audience: 'new' } } });
    assert.deepEqual(held, expected);
    const missing = liveVariables.filter((name) => !(name in body));
    assert.deepEqual(missing, expected.length === 0 ? [] : [...clientVariables, 'INBOUND_REGISTERED_SCOPE']);
    assert.equal(body['TARGET_AUDIENCE'], 'new');
  });
}

test('a pod without an identity is not asked for mutual TLS', () => {
  const pod = running({ csiDriver: false });
  assert.equal(wantedFor(pod, {}).body['MTLS_MODE'], 'disabled');
  const { body, held } = wantedFor(pod, { config: { mtls: { mode: 'strict' } } });
  assert.deepEqual([body['MTLS_MODE'], held], [undefined, ['mtls.mode']]);
});

test('pods that get the same share one document', () => {
  const [given, runtime] = [layers(), weatherRuntime()];
  const [a, b] = [{}, { config: { identity: { clockSkewSeconds: 1 } } }].map((born) =>
    wantedSettingsIn(given, runtime, { pod: running(born), level: sidecarLevel }),
  );
  assert.ok(a && b && 'body' in a && 'body' in b);
  assert.equal(a.body, b.body);
});

test('nothing is sent while a layer or the AgentRuntime is invalid, or to a pod that does not say how it was built', () => {
  const to = { pod: running({}), level: sidecarLevel };
  const broken = problem('identity: 1');
  assert.deepEqual(wantedSettingsIn({ ...layers(), problems: [broken] }, weatherRuntime(), to), {
    why: broken.message,
  });
  assert.ok('why' in wantedSettingsIn(layers(), weatherRuntime({ mtlsMode: 'none' as never }), to));
  assert.ok('why' in wantedSettingsIn(layers(), weatherRuntime(), { ...to, pod: { metadata: {} } }));
});

test('a sidecar of level 1 is sent the variables of its release and no other, which it would refuse', () => {
  const given = layers({}, { identity: { taskMinutes: 30 } });
  const wanted = wantedSettingsIn(given, weatherRuntime(), { pod: running({}), level: 1 });
  assert.ok('body' in wanted);
  assert.equal(
    Object.keys(wanted.body).sort().join(' '),
    'ALLOWED_AUDIENCES AUDIT_LINES AUDIT_LINES_PER_SECOND AUDIT_USER BYPASS_PATHS CLIENT_AUTH CLOCK_SKEW_SECONDS IDP_CA ' +
      'INBOUND_PREFLIGHTS INBOUND_RESOURCE_METADATA ISSUER JWKS_URL KEYCLOAK_REALM KEYCLOAK_URL MTLS_MODE ' +
      'OTEL_EXPORTER_OTLP_ENDPOINT OTEL_EXPORTER_OTLP_PROTOCOL OTEL_TRACES_SAMPLER OTEL_TRACES_SAMPLER_ARG PLAIN_TCP ROUTES ' +
      'TARGET_AUDIENCE TARGET_SCOPES TOKEN_URL TRACE_JOIN_BY_TOKEN TRACE_MAX_SPANS_PER_SECOND TRACE_PLATFORM_ENDPOINT',
  );
});
