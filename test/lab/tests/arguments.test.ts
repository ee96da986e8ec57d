// Which command each command line means, and which are refused.
import assert from 'node:assert/strict';
import test from 'node:test';
import { type LabCommand, parseArguments } from '../arguments.ts';

const rows: readonly (readonly [string, LabCommand])[] = [
  ['', { verb: 'help' }],
  ['up --help', { verb: 'help' }],
  ['up', { verb: 'up', name: 'default', isControlPlaneOnly: false, context: undefined }],
  ['up --control-plane-only', { verb: 'up', name: 'default', isControlPlaneOnly: true, context: undefined }],
  ['--name a up --context=b', { verb: 'up', name: 'a', isControlPlaneOnly: false, context: 'b' }],
  ['ready', { verb: 'ready', name: 'default', withPulumi: false }],
  ['ready --pulumi --name a', { verb: 'ready', name: 'a', withPulumi: true }],
  ['down --name kubectl', { verb: 'down', name: 'kubectl' }],
  ['status --name=a', { verb: 'status', name: 'a' }],
  ['down', { verb: 'down', name: undefined }],
  ['trace --name a', { verb: 'trace', name: 'a' }],
  ['load x.tar', { verb: 'load', name: undefined, archive: 'x.tar' }],
  ['kubectl get pods -A --help', { verb: 'kubectl', name: undefined, parameters: ['get', 'pods', '-A', '--help'] }],
  ['kubectl --name a logs x', { verb: 'kubectl', name: 'a', parameters: ['logs', 'x'] }],
  ['--name a kubectl get kubectl', { verb: 'kubectl', name: 'a', parameters: ['get', 'kubectl'] }],
  ['pulumi --name a up -s local', { verb: 'pulumi', name: 'a', parameters: ['up', '-s', 'local'] }],
  ['kubectl get pulumi', { verb: 'kubectl', name: undefined, parameters: ['get', 'pulumi'] }],
  ['curl --name a -i http://x/', { verb: 'curl', name: 'a', parameters: ['-i', 'http://x/'] }],
  ['token weather', { verb: 'token', name: undefined, audience: 'weather' }],
  ['token --name a team1/weather', { verb: 'token', name: 'a', audience: 'team1/weather' }],
  ['token x --user bob --lifetime=90s', { verb: 'token', name: undefined, audience: 'x', user: 'bob', seconds: 90 }],
  ['token --lifetime 10h x', { verb: 'token', name: undefined, audience: 'x', seconds: 36_000 }],
  ['token --user curl x', { verb: 'token', name: undefined, audience: 'x', user: 'curl' }],
  [`trace ${'A1'.repeat(16)}`, { verb: 'trace', name: undefined, id: 'a1'.repeat(16) }],
  ['python-image x lab.local/a:1', { verb: 'python-image', name: undefined, folder: 'x', tag: 'lab.local/a:1' }],
  ['keycloak', { verb: 'keycloak', name: undefined }],
  ['prepare-realm --apply', { verb: 'prepare-realm', name: undefined, parameters: ['--apply'] }],
  ['svid team1/weather x', { verb: 'svid', name: undefined, agent: 'team1/weather', folder: 'x' }],
  ['build', { verb: 'build', target: 'cluster' }],
  ['build --spire', { verb: 'build', target: 'spire' }],
  ['build --pulumi', { verb: 'build', target: 'pulumi' }],
  ['build --keycloak', { verb: 'build', target: 'keycloak' }],
];

for (const [line, command] of rows) {
  test(`"${line}" is understood`, () => {
    assert.deepEqual(parseArguments(line === '' ? [] : line.split(' ')), command);
  });
}

const mistakes = [
  'start',
  'up now',
  'ready --spire',
  'up --pulumi',
  'up --nam a',
  'up --name',
  'up --name A',
  'up --name ../x',
  'load',
  'token',
  'token a b',
  'token a --lifetime 11h',
  'token a --lifetime 0',
  'token a --lifetime soon',
  'token a --user a&b',
  'status --user bob',
  'trace 1234',
  'python-image x',
  'python-image x no-tag',
  'svid team1/weather',
  'down --context a',
  'up --spire',
  'down --pulumi',
];

for (const line of mistakes) {
  test(`"${line}" is refused`, () => {
    assert.equal(parseArguments(line.split(' ')).verb, 'mistake');
  });
}
