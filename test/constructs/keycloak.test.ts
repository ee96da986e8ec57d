/** The props `keycloak` and `images` of `AgentPlatform`: their objects, the configuration that they imply, and what they refuse. */

import assert from 'node:assert/strict';
import test from 'node:test';
import { App, Chart } from 'cdk8s';
import { parse } from 'yaml';
import { AgentPlatform, RequireDigest, RestrictedPods } from '../../constructs/index.ts';
import { keycloakVersion } from '../../constructs/keycloak/props.ts';
import { effectiveProps, identityOf } from '../../constructs/platform/effective-props.ts';
import { takeWarnings } from '../../constructs/warnings.ts';
import { release } from '../../runtime/api/release.ts';
import { streamOf } from '../../stacks/tree.ts';
import { keycloakVersion as labVersion } from '../lab/keycloak/distribution.ts';
import { createAuthority } from '../support/svid.ts';
import { assertGolden } from './golden.ts';
import { one, type Synthesized, synthesized, testRefusedProps } from './synthesized.ts';

const images = { registry: 'registry.example/team' };
const production = { database: { secret: 'database' }, hostname: 'login.example', tlsSecret: 'tls' };
const service = 'http://rossoctl-keycloak.rossoctl-system.svc:8080';

const build = (chart: Chart, props: object) => new AgentPlatform(chart, 'rossoctl', { images, ...props });
const objectsOf = (props: object) => synthesized((chart) => build(chart, props));
const configOf = (props: object) =>
  parse(one(objectsOf(props), 'ConfigMap', 'rossoctl-platform-config')['data']['config.yaml']);
const isKeycloaks = ({ metadata }: Synthesized) => metadata.labels?.['app.kubernetes.io/name'] === 'rossoctl-keycloak';
const goldenText = (props: object) =>
  streamOf(objectsOf(props).filter(isKeycloaks)).replaceAll(`rossoctl:${release}`, 'rossoctl:VERSION');

test('the development form', () => {
  assertGolden('keycloak-development.yaml', goldenText({ keycloak: true }));
});

test('the production form, of a named install in namespaced mode', () => {
  const keycloak = {
    ...production,
    database: { secret: 'database', caSecret: 'database-ca' },
    replicas: 2,
    options: { 'proxy-headers': 'xforwarded', 'log-console-format': '$(HOME) %m' },
  };
  const install = { namespace: 'blue', instance: 'blue', watch: { kind: 'namespaced', namespaces: ['a'] } };
  assertGolden('keycloak-production.yaml', goldenText({ keycloak, ...install, imagePullSecrets: ['login'] }));
});

test('without the prop, or with false, the platform is the same and has nothing of Keycloak', () => {
  assert.deepEqual(objectsOf({ keycloak: false }), objectsOf({}));
  assert.doesNotMatch(JSON.stringify(objectsOf({})), /rossoctl-keycloak(?!-client)|bundled-keycloak/);
});

test('neither form has a Secret, and both pass the rules for restricted pods and, once pinned, for digests', () => {
  const pinned = (name: string) => `registry.example/${name}@sha256:${'a'.repeat(64)}`;
  const checked = (keycloak: object) =>
    synthesized((chart) => {
      build(chart, { keycloak, images: { operator: pinned('operator'), sidecar: pinned('sidecar') } });
      chart.with(new RestrictedPods(), new RequireDigest());
    });
  for (const form of [{}, production]) {
    assert.deepEqual(
      checked({ ...form, image: pinned('keycloak') }).filter(({ kind }) => kind === 'Secret'),
      [],
    );
    assert.throws(() => checked(form), /quay\.io\/keycloak\/keycloak/);
  }
});

test('the tests run the release that is installed', () => {
  assert.equal(labVersion, keycloakVersion);
});

test('the development form connects the platform, and lets the caller ask for one agent at a time', () => {
  const { identity, oauthClients } = configOf({ keycloak: true });
  assert.deepEqual(identity, { url: service, realm: 'rossoctl', clientAuth: 'service-account' });
  assert.deepEqual(oauthClients, {
    registrars: [{ url: service, realm: 'rossoctl', loginClients: ['rossoctl-caller'] }],
  });
});

test('production has no caller unless it is asked for', () => {
  const callers = (keycloak: object) => [
    objectsOf({ keycloak }).filter(({ metadata }) => metadata.name === 'rossoctl-caller').length,
    configOf({ keycloak }).oauthClients.registrars[0].loginClients,
  ];
  assert.deepEqual(callers(production), [0, undefined]);
  assert.deepEqual(callers({ caller: false }), [0, undefined]);
  assert.deepEqual(callers({ ...production, caller: true }), [2, ['rossoctl-caller']]);
});

test('the issuer is the host name, however pods reach Keycloak', () => {
  const issuer = 'https://login.example/realms/agents';
  const identity = (more: object) => identityOf({ keycloak: { ...production, realm: 'agents', ...more } });
  const byName = { issuer, tokenUrl: `${issuer}/protocol/openid-connect/token`, clientAuth: 'service-account' };
  assert.deepEqual(identity({}), byName);
  assert.deepEqual(identity({ hostname: 'login.example:443' }), byName);
  assert.deepEqual(identity({ reachedBy: 'service' }), {
    ...byName,
    tokenUrl: 'https://rossoctl-keycloak.rossoctl-system.svc:8443/realms/agents/protocol/openid-connect/token',
  });
});

test('the user’s registrars, CAs and peers are kept, and a second application changes nothing', async () => {
  const [own, other] = [(await createAuthority('own')).pem, (await createAuthority('other')).pem];
  const [partner, peer] = [{ url: 'https://partner.example', realm: 'b' }, { ipBlock: { cidr: '10.0.0.0/8' } }];
  const props = {
    keycloak: { ...production, caller: true, ca: `\uFEFF${own.replaceAll('\n', '\r\n')}` },
    verification: { requireSignature: true },
    networkPolicies: { enforce: true },
    config: {
      identity: { ca: other },
      networkPolicy: { egressTo: [peer] },
      oauthClients: {
        registrars: [partner, { url: 'https://login.example/', realm: 'rossoctl', userClients: ['portal'] }],
      },
    },
  };
  const { identity, oauthClients, networkPolicy } = configOf(props);
  assert.equal(identity.ca, `${other.trim()}\n${own.trim()}\n`);
  assert.deepEqual(oauthClients.registrars, [
    partner,
    { url: 'https://login.example/', realm: 'rossoctl', userClients: ['portal'], loginClients: ['rossoctl-caller'] },
  ]);
  assert.deepEqual([networkPolicy.egressTo.length, networkPolicy.egressTo[0]], [2, peer]);
  assert.deepEqual(networkPolicy.ingressFrom, [
    { podSelector: { matchLabels: { 'app.kubernetes.io/name': 'rossoctl-caller' } } },
  ]);
  assert.deepEqual(objectsOf(effectiveProps(props)), objectsOf(props));
});

test('a registry names both images, and the more specific setting wins', () => {
  const [operator, sidecar] = ['rossoctl', 'rossoctl-sidecar'].map(
    (name) => `registry.example/team/${name}:${release}`,
  );
  const all = { envoyProxy: sidecar, proxyInit: sidecar, sidecar };
  const effective = (props: object) => {
    const [container] = one(objectsOf(props), 'Deployment')['spec'].template.spec.containers;
    return [container.image, configOf(props).images];
  };
  assert.deepEqual(effective({}), [operator, all]);
  assert.deepEqual(effective({ images: { registry: 'registry.example/team/', operator: 'a:1' } }), ['a:1', all]);
  assert.deepEqual(effective({ image: 'b:1', config: { images: { proxyInit: 'c:1' } } }), [
    'b:1',
    { ...all, proxyInit: 'c:1' },
  ]);
});

test('the unpublished default image of the sidecar gives a warning wherever pods would pull it', () => {
  const warnings = (props: object) =>
    takeWarnings(build(new Chart(new App(), 'c'), { images: undefined, image: 'a:1', ...props }))
      .map(({ message }) => message)
      .join('\n');
  const envoyOnly = { images: { envoyProxy: 'b:1' } };
  assert.match(warnings({}), /envoyProxy and config\.images\.proxyInit.*ghcr\.io.*not published.*images\.registry/);
  assert.match(warnings({ config: envoyOnly }), /no image is set for config\.images\.proxyInit,/);
  assert.equal(warnings({ config: { ...envoyOnly, authBridge: { mode: 'proxy-sidecar' } } }), '');
  assert.equal(warnings({ images, keycloak: true }), '');
});

testRefusedProps('AgentPlatform', objectsOf, [
  [{ images: {} }, /images: has no image for the operator/],
  [{ images: { registry: 'https://registry.example' } }, /images\.registry: .* without https:\/\//],
  [{ keycloak: 'true' }, /keycloak: .*write true without quotes/],
  [{ keycloak: { password: 'admin' } }, /keycloak\.password: unknown key/],
  [{ keycloak: { replicas: 2 } }, /keycloak\.replicas: the embedded database serves one replica/],
  [{ keycloak: { hostname: 'login.example' } }, /keycloak\.hostname: is for production, which needs database/],
  [{ keycloak: { database: {} } }, /database\.secret: is missing.*\n.*hostname: is missing.*\n.*tlsSecret: is missing/],
  [{ keycloak: { ...production, hostname: 'https://login.example' } }, /keycloak\.hostname: .* without https:\/\//],
  [{ keycloak: { ...production, storage: {} } }, /keycloak\.storage: is for the embedded database/],
  [{ keycloak: { ...production, ca: 'ca.crt' } }, /keycloak\.ca: holds no certificate/],
  [{ keycloak: { realm: 'master' } }, /keycloak\.realm: .*name another realm/],
  [{ keycloak: { options: { 'db-password': 'x' } } }, /options\.db-password: is a secret/],
  [{ keycloak: { options: { 'http-port': '80' } } }, /options\.http-port: is set by the platform/],
  [{ keycloak: { options: { KC_LOG: 'file' } } }, /options\.KC_LOG: is not a valid option name/],
  [
    { keycloak: { resources: { requests: { memory: '2Gi' }, limits: { memory: '1Gi' } } } },
    /keycloak\.resources\.requests\.memory/,
  ],
  [
    { keycloak: true, config: { identity: { url: 'https://idp.example' } } },
    /config\.identity\.url: .* contradicts the prop keycloak/,
  ],
  [
    { keycloak: true, config: { identity: { realm: 'agents' } } },
    /config\.identity\.realm: .*set keycloak\.realm instead/,
  ],
  [
    { keycloak: true, config: { identity: { clientAuth: 'spiffe' } } },
    /config\.identity\.clientAuth: "spiffe" contradicts/,
  ],
  [{ keycloak: true, config: { clientRegistration: { mode: 'sidecar' } } }, /config\.clientRegistration\.mode/],
  [
    { keycloak: true, config: { oauthClients: { registrars: 'mine' } } },
    /config\.oauthClients\.registrars: must be a list/,
  ],
  [
    {
      keycloak: true,
      config: { oauthClients: { registrars: [{ url: service, realm: 'rossoctl', credentialsSecret: 'mine' }] } },
    },
    /registrars\[0\]\.credentialsSecret: contradicts/,
  ],
]);
