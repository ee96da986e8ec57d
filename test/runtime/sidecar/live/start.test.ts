import assert from 'node:assert/strict';
import { mkdirSync, rmdirSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { type TestContext, test } from 'node:test';
import { savedIn } from '../../../../runtime/sidecar/live/files.ts';
import { quarantineAtStart, quarantineFile } from '../../../../runtime/sidecar/live/quarantine.ts';
import { settingsAtStart } from '../../../../runtime/sidecar/live/start.ts';
import { telemetry, tempDir } from '../../process/fixtures.ts';
import { environment, withSpiffe } from './fixtures.ts';

function pod(t: TestContext) {
  const { log } = telemetry();
  const folder = tempDir(t);
  const saved = savedIn(folder, log);
  const start = (env = {}) => settingsAtStart({ ...environment, ...withSpiffe, ...env }, saved, log);
  return { saved, start, file: (name: string) => path.join(folder, name) };
}

const resolvedAnew = { ALLOWED_AUDIENCES: '["other"]', SPIFFE_TRUST_DOMAIN: 'other.test' };

test('a restart alone changes nothing, though no document has come and the ConfigMap has changed', (t) => {
  const { start } = pod(t);
  assert.deepEqual(start(), start(resolvedAnew));
});

test('a pod without an operator starts from its environment each time', (t) => {
  const { start } = pod(t);
  start({ OPERATOR_ADDRESS: '' });
  assert.deepEqual(start({ OPERATOR_ADDRESS: '', ...resolvedAnew }).settings.audiences, ['other']);
});

test('saved settings that cannot be read or are invalid give way to the environment', (t) => {
  const { start, file } = pod(t);
  const fresh = start();
  for (const text of ['{"version":', '{"version":"a"}', '{"version":"a","variables":{"ROUTES":"["}}']) {
    writeFileSync(file('settings.json'), text);
    assert.deepEqual(start(), fresh);
  }
});

test('a record of the quarantine that cannot be read closes the agent', (t) => {
  const { saved, file } = pod(t);
  assert.equal(quarantineAtStart({ QUARANTINE: '' }, saved), null);
  writeFileSync(file('quarantine.json'), '{"reason":');
  assert.match(quarantineAtStart({}, saved)?.reason ?? '', /cannot be read/);
});

test('what cannot be saved is reported until it is', (t) => {
  const { saved, file } = pod(t);
  mkdirSync(file('quarantine.json'));
  saved.write(quarantineFile, { reason: 'leaks' });
  assert.match(saved.problem() ?? '', /quarantine\.json cannot be written/);
  rmdirSync(file('quarantine.json'));
  saved.write(quarantineFile, { reason: 'leaks' });
  assert.deepEqual([saved.problem(), quarantineAtStart({}, saved)], [undefined, { reason: 'leaks' }]);
});
