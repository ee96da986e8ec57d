/** Released operators and commands read these messages back from a stored status, so their wording is part of the format. */

import assert from 'node:assert/strict';
import test from 'node:test';
import {
  isAboutPod,
  isAboutQuarantine,
  namesVersions,
  podMessageStart,
  quarantineCount,
  versionsInForce,
} from '../../runtime/api/frozen-messages.ts';

test('the condition Quarantined names its reason in the words of 29d074e8', () => {
  const reason = 'leaks data (since 2026-01-02T03:04:05Z)';
  const message = '1 of 2 pods confirmed: leaks data (since 2026-01-02T03:04:05Z).';
  assert.equal(quarantineCount(1, 2, reason), message);
  assert.equal(isAboutQuarantine({ message: `${message} Waited for: weather-0.` }, reason), true);
  assert.equal(isAboutQuarantine({ message }, 'leaks data'), false);
});

test('the condition ConfigPropagated names its versions in the words of 29d074e8', () => {
  const message = 'Version 0a1b2c3d or 4e5f6a7b of the settings is in force in every pod.';
  assert.equal(versionsInForce(['0a1b2c3d', '4e5f6a7b']), message);
  assert.equal(namesVersions({ message }, ['4e5f6a7b', '0a1b2c3d']), true);
  assert.equal(namesVersions({ message }, ['0a1b2c3d', 'ffffffff']), false);
});

test('the condition PodsReady names its pod in the words of 584bb29c', () => {
  assert.equal(podMessageStart('weather-1'), 'Pod weather-1:');
  assert.equal(isAboutPod({ message: 'Pod weather-1: no node takes it.' }, 'weather-1'), true);
  assert.equal(isAboutPod({ message: 'Pod weather-10: no node takes it.' }, 'weather-1'), false);
});
