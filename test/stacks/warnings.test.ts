/** What synth and Pulumi warn of in valid settings, and what they pass in silence. */

import assert from 'node:assert/strict';
import test from 'node:test';
import type { AgentProps } from '../../constructs/index.ts';
import { buildApp } from '../../stacks/app.ts';
import { environments, readPlatformFacts } from '../../stacks/environments.ts';
import { notesOf } from '../../stacks/notes.ts';
import { platformFacts } from '../../stacks/platform-facts.ts';
import type { PlatformSettings } from '../../stacks/settings-schema.ts';
import { namespaceNote, warningsOf } from '../../stacks/warnings.ts';
import { settingsFor } from '../support/environments.ts';

const team = { platform: 'p', namespace: 'team1' };
const ofAgent = (props: Partial<AgentProps>, on: PlatformSettings = {}) =>
  warningsOf(
    { environment: 't', agents: { ...team, agents: { a: { image: 'a:1', ...props } } } },
    platformFacts('p', on),
  );
const ofPlatform = (settings: PlatformSettings) =>
  warningsOf({ environment: 'p', platform: { ...settings, image: 'i' } });
const url = 'https://login.example';
const withRegistrar = (realm: string) =>
  ofPlatform({ config: { identity: { url, realm }, oauthClients: { registrars: [{ url, realm: 'mine' }] } } });

test('the environments of the checkout get no warning', () => {
  const all = environments().map(settingsFor);
  assert.deepEqual(
    all.flatMap((settings) => warningsOf(settings, readPlatformFacts(settings))),
    [],
  );
});

const credentials = {
  OPENAI_API_KEY: 'sk-123',
  DB_PASSWORD: 'hunter2',
  AWS_SECRET_ACCESS_KEY: 'abc/def',
  MODEL_ACCESS: `sk-proj-${'Ab1'.repeat(8)}`,
  HF_TOKEN: `hf_${'Ab'.repeat(17)}`,
  DATABASE_URL: 'postgres://app:hunter2@db:5432/app',
  SIGNER: '-----BEGIN EC PRIVATE KEY-----\nabc',
};
for (const [name, value] of Object.entries(credentials)) {
  test(`a credential in ${name} is reported without its value`, () => {
    const [line = '', ...others] = ofAgent({ env: { [name]: value } });
    assert.match(
      line,
      new RegExp(`^config.rossoctl:agents.agents.a.env.${name}: looks like a credential.*secret: NAME`),
    );
    assert.deepEqual([line.includes(value), others], [false, []]);
  });
}

test('placeholders, references and names that only resemble a credential’s are not', () => {
  const env = {
    OPENAI_API_KEY: { secret: 'openai', key: 'api-key' },
    VLLM_API_KEY: 'EMPTY',
    LLM_API_KEY: 'not-needed',
    OTHER_API_KEY: '$(OPENAI_API_KEY)',
    REQUIRE_API_KEY: 'true',
    DB_PASSWORD: '',
    DB_PASSWORD_FILE: '/run/password',
    EOS_TOKEN: '<|endoftext|>',
    TLS_SECRET: 'serving-certificate',
    MODEL: 'sk-learn-classifier-small-v2',
    DATABASE_URL: 'postgres://app:$(DB_PASSWORD)@db:5432/app',
  };
  assert.deepEqual(ofAgent({ env }), []);
});

const scc = { proxyInitScc: { namespaces: ['team1'] } };
const elsewhere = { proxyInitScc: { namespaces: ['team2'] } };
const explicit = { authBridge: { mode: 'proxy-sidecar' } } as const;
const inTemplate = { spec: { containers: [{ name: 'agent', env: [{ name: 'API_KEY', value: 'abc' }] }] } };
const images = (own: object, config = {}) => ofPlatform({ config: { images: own, ...config } });

const rows: readonly (readonly [what: string, found: () => readonly string[], ...says: readonly RegExp[]])[] = [
  ['a credential in a pod template', () => ofAgent({ podTemplate: inTemplate }), /containers\[0\]\.env\[0\]: looks/],
  ['a date from Pulumi', () => ofAgent({ env: { V: '2024-02-01 00:00:00 +0000 UTC' } }), /env\.V: .*put it in quotes/],
  ['a date as written', () => ofAgent({ env: { V: '2024-02-01' } })],
  ['curly quotes', () => ofAgent({ env: { V: '“a”' } }), /^config\.rossoctl:agents\.agents\.a\.env\.V: its curly/],
  ['a user', () => ofAgent({ user: 1000 })],
  ['a user beside an SCC', () => ofAgent({ user: 1000 }, scc), /a\.user: .*OpenShift.*leave it out/],
  [
    'a user beside OpenShift’s DNS',
    () => ofAgent({ user: 1000 }, { config: { networkPolicy: { dns: { profile: 'openshift' } } } }),
    /a\.user: /,
  ],
  ['a user of a namespace’s range', () => ofAgent({ user: 1000680000 }, scc)],
  ['a team without the SCC', () => ofAgent({}, elsewhere), /agents\.a: OpenShift will refuse .* does not list team1/],
  ['an agent that needs no SCC', () => ofAgent({ runtime: { authBridgeMode: 'proxy-sidecar' } }, elsewhere)],
  ['an agent without sidecars', () => ofAgent({ labels: { 'rossoctl.io/inject': 'disabled' } }, elsewhere)],
  ['a platform that needs no SCC', () => ofAgent({}, { ...elsewhere, config: explicit })],
  [
    'a platform’s namespace without the SCC',
    () => ofPlatform({ ...scc, namespaces: [{ name: 'team1' }, { name: 'b' }, { name: 'c', defaults: explicit }] }),
    /^config\.rossoctl:platform\.proxyInitScc\.namespaces: does not list b,/,
  ],
  ['a realm that no registrar serves', () => withRegistrar('mien'), /config\.identity: names .*\/mien, .*\/mine$/],
  ['the registrar’s realm', () => withRegistrar('mine')],
  ['pull secrets alone', () => images({ pullSecrets: ['regcred'] })],
];
for (const [what, found, ...says] of rows) {
  test(`${says.length === 0 ? 'no warning' : 'a warning'}: ${what}`, () => {
    const lines = found();
    assert.equal(lines.length, says.length, lines.join('\n'));
    for (const [at, pattern] of says.entries()) assert.match(lines[at] ?? '', pattern);
  });
}

test('a team is told of a namespace that its platform does not list', () => {
  const note = (settings: PlatformSettings) => namespaceNote(team, platformFacts('p', settings));
  assert.equal(note({ namespaces: [{ name: 'team1', create: false }] }), undefined);
  assert.match(note({}) ?? '', /^namespace team1 must exist, and the platform p does not create it: create it, or/);
  assert.match(note({ namespaces: [{ name: 'team-1' }] }) ?? '', /did you mean team-1\?$/);
  assert.match(note({ requireNamespaceLabel: true }) ?? '', /must exist with the label rossoctl-enabled=true/);
});

test('memory without its unit is a warning; with it, or in bytes, it is none', () => {
  const paths = (memory: string) => ofAgent({ resources: { requests: { memory }, limits: {} } }).length;
  assert.deepEqual(['512m', '512', '0.5', '512Mi', '512M', '536870912', '0'].map(paths), [1, 1, 1, 0, 0, 0, 0]);
});

test('a pull secret for the operator alone is a warning if the sidecars come from its registry', () => {
  const warnings = (registry: string, more = {}) => {
    const images = { envoyProxy: `${registry}/s:1`, proxyInit: `${registry}/s:1`, ...more };
    const platform = { image: 'corp.example/o:1', imagePullSecrets: ['corp'], config: { images } };
    return warningsOf({ environment: 'p', platform }).join();
  };
  assert.match(warnings('corp.example'), /config\.images\.pullSecrets: is not set/);
  assert.deepEqual([warnings('public.example'), warnings('corp.example', { pullSecrets: [] })], ['', '']);
});

test('a stack says once that some injected containers still have the default image', () => {
  const settings = { environment: 'p', platform: { image: 'i', config: { images: { sidecar: 's:1' } } } };
  const { warnings } = notesOf(buildApp(settings), settings, undefined);
  assert.equal(warnings.length, 1, warnings.join('\n'));
  assert.match(warnings.join(), /config\.images\.envoyProxy and config\.images\.proxyInit/);
});
