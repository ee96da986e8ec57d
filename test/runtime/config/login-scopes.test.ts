/** Which scopes a pod is told to name, and which paths an AgentRuntime may open for POST. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { AgentRuntime } from '../../../runtime/api/agent-runtime.ts';
import { annotations } from '../../../runtime/api/names.ts';
import { sidecarLevel } from '../../../runtime/api/sidecar-stream.ts';
import { wantedSettingsIn } from '../../../runtime/config/injection/wanted-settings.ts';
import { loginScopesOf } from '../../../runtime/config/login-scopes.ts';
import { runtimeConfig } from '../../../runtime/config/merge-cache.ts';
import { proxySettings } from '../../../runtime/sidecar/settings.ts';
import { injectedPod, layers, weatherRuntime } from '../features/injection/fixtures.ts';

type Identity = NonNullable<AgentRuntime['spec']['identity']>;

const registered = (loginScope: string, identity: Identity = {}): AgentRuntime => ({
  ...weatherRuntime({ identity }),
  status: { identity: { loginScope } },
});
const scope = 'agent-team1-weather-aud';

function wantedFor(runtime: AgentRuntime, level = sidecarLevel) {
  const wanted = wantedSettingsIn(layers(), runtime, { pod: injectedPod({}), level });
  assert.ok('body' in wanted);
  return wanted;
}

function settingsFor(runtime: AgentRuntime) {
  const ports = { HEALTH_PORT: '1', INBOUND_PORT: '1', OUTBOUND_PORT: '1', ADMIN_PORT: '1' };
  return proxySettings({ ...ports, POD_NAMESPACE: 'team1', POD_NAME: 'a', ...wantedFor(runtime).body, MTLS_MODE: '' });
}

const rows: readonly (readonly [string, AgentRuntime, readonly string[]])[] = [
  ['no scope is guessed before the operator has made one', weatherRuntime(), []],
  ["the operator's scope is named", registered(scope), [scope]],
  ['configured scopes replace it', registered(scope, { loginScopes: ['api://a/use', 'b'] }), ['api://a/use', 'b']],
  ['an adopted scope that no challenge could hold is not named', registered('agent-a "b"-aud'), []],
];

for (const [sentence, runtime, expected] of rows) {
  test(sentence, () => {
    const effective = runtimeConfig(layers(), runtime);
    assert.ok('config' in effective);
    assert.deepEqual([loginScopesOf(effective), settingsFor(runtime).loginScopes], [expected, expected]);
  });
}

test("the operator's scope changes neither the version of a level 1 sidecar nor what pods are compared by", () => {
  assert.equal(wantedFor(registered(scope), 1).version, wantedFor(weatherRuntime(), 1).version);
  const [before, after] = [weatherRuntime(), registered(scope)].map((runtime) => injectedPod({ runtime }).metadata);
  assert.ok(before?.annotations?.[annotations.settings]);
  assert.deepEqual(after?.annotations, before.annotations);
});

test('an exact path reaches the sidecar', () => {
  const openPostPaths = ['/hooks/tasks', '/v1.2/tasks:notify/'];
  assert.deepEqual(settingsFor(weatherRuntime({ identity: { openPostPaths } })).openPostPaths, openPostPaths);
});

for (const path of [
  '',
  '/',
  'hooks',
  '/hooks/*',
  '/hooks/..',
  '/./a',
  '//a',
  '/a%2f',
  '/a;b',
  '/a?b',
  '/a\\b',
  '/a\n',
]) {
  test(`${JSON.stringify(path)} cannot be opened for POST`, () => {
    const problem = runtimeConfig(layers(), weatherRuntime({ identity: { openPostPaths: [path] } }));
    assert.match('message' in problem ? problem.message : 'accepted', /spec\.identity\.openPostPaths\[0\]/);
  });
}
