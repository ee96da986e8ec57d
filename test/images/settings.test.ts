/** Which image settings are refused, and where a name leads. */

import assert from 'node:assert/strict';
import test from 'node:test';
import { destinationOf } from '../../images/destination.ts';
import { parseRepository } from '../../images/registry/repository-name.ts';
import { type ImageSettings, imageSettingsViolations } from '../../images/settings.ts';

const pathsOf = (settings: ImageSettings) => imageSettingsViolations(settings).map(({ path }) => path);

test('a registry is a host with an optional path', () => {
  const good = [
    'registry.example',
    'registry.example:5000/a/b-c',
    'localhost',
    '10.0.0.1:5000',
    '[::1]:5000',
    'docker.io/me',
  ];
  for (const registry of good) assert.deepEqual(pathsOf({ registry }), [], registry);
  const bad = [
    '',
    'team',
    'https://r.example',
    'r.example/',
    'r.example/Team',
    'r.example/a:1',
    'r.example/../a',
    'r.example:99999',
    'u@r.example',
    ' r.example',
  ];
  for (const registry of bad)
    assert.deepEqual(pathsOf({ registry, mirror: registry }), ['registry', 'mirror'], registry);
});

test('settings that contradict each other are refused', () => {
  const registry = 'registry.example';
  assert.deepEqual(pathsOf({}), ['registry']);
  assert.deepEqual(pathsOf({ registry, load: 'kind' }), ['load']);
  assert.deepEqual(pathsOf({ registry, cluster: 'dev' }), ['cluster']);
  assert.deepEqual(pathsOf({ registry, architectures: [] }), ['architectures']);
  assert.deepEqual(pathsOf({ load: 'k3d', architectures: ['amd64', 'arm64'] }), ['architectures']);
  assert.throws(() => destinationOf({}), /images\.registry: is missing/);
});

test('the order of the architectures does not matter', () => {
  const { architectures } = destinationOf({ registry: 'registry.example', architectures: ['arm64', 'amd64'] });
  assert.deepEqual(architectures, ['amd64', 'arm64']);
});

test('the names of Docker Hub all lead to it', () => {
  for (const name of ['node', 'library/node', 'docker.io/node', 'index.docker.io/library/node']) {
    assert.deepEqual(parseRepository(name), { host: 'docker.io', name: 'library/node' });
  }
});
