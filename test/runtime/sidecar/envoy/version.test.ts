/** Tests which versions of Envoy the sidecar accepts. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { versionProblem } from '../../../../runtime/sidecar/envoy/version.ts';

const printed = (version: string) => `\nenvoy  version: 0a1b2c/${version}/Clean/RELEASE/BoringSSL\n\n`;

test('Envoy 1.40 and later are accepted', () => {
  for (const version of ['1.40.0', '1.41.0-dev', '1.100.2', '2.0.0']) {
    assert.equal(versionProblem(printed(version)), undefined, version);
  }
});

test('an Envoy that is too old or reports no version is refused', () => {
  for (const version of ['1.39.9', '1.36.3', '1.5.0', '0.41.0']) {
    assert.match(versionProblem(printed(version)) ?? '', new RegExp(`^is Envoy ${version}, .* 1.40 or later: use`));
  }
  assert.match(versionProblem('usage: envoy') ?? '', /^does not report its version/);
});
