/** The resources that an AgentRuntime sets for its sidecar: what a pod gets, what is refused, and which hashes change. */

import assert from 'node:assert/strict';
import test from 'node:test';
import { configHash, defaultsHash } from '../../../runtime/config/config-hash.ts';
import { runtimeConfig, workloadHash } from '../../../runtime/config/merge-cache.ts';
import { parseConfig } from '../../../runtime/config/parse-layer.ts';
import { compiledDefaults } from '../../../runtime/config/schema/platform.ts';
import { judgeResources } from '../../../runtime/features/validation/sidecar-resources.ts';
import { noLayers, runtime } from '../features/agent-runtime/fixtures.ts';

const sized = (sidecarResources: object, more: object = {}) => runtime({ spec: { sidecarResources, ...more } });
const source = { layer: 'platform', where: 'the platform' } as const;
const lowered = { ...noLayers, config: [{ source, values: { sidecarResources: { max: { memory: '768Mi' } } } }] };
const large = { limits: { memory: '1Gi' } };

for (const [what, own, layers, requests, limits] of [
  ['a limit', large, noLayers, { cpu: '50m', memory: '128Mi' }, { memory: '1Gi' }],
  [
    'a request above the inherited limit',
    { requests: { memory: '1Gi' } },
    noLayers,
    { cpu: '50m', memory: '1Gi' },
    { memory: '1Gi' },
  ],
  [
    'a limit below the inherited request',
    { limits: { cpu: '20m' } },
    noLayers,
    { cpu: '20m', memory: '128Mi' },
    { cpu: '20m', memory: '512Mi' },
  ],
  ['a limit above a lowered bound', large, lowered, { cpu: '50m', memory: '128Mi' }, { memory: '768Mi' }],
  [
    'a limit below the bound',
    { limits: { memory: '100' } },
    noLayers,
    { cpu: '50m', memory: '64Mi' },
    { memory: '64Mi' },
  ],
] as const) {
  test(`the sidecar's resources with ${what}`, () => {
    // With mtlsMode the layer is also cross-checked.
    const effective = runtimeConfig(layers, sized(own, { mtlsMode: 'permissive' }));
    assert.ok('config' in effective);
    assert.deepEqual(effective.config.resources.envoyProxy, { requests, limits });
  });
}

test('only the hash of a workload that sets resources depends on them and on the bounds', () => {
  const plain = configHash(noLayers, 'agent');
  assert.deepEqual([workloadHash(noLayers, runtime()), workloadHash(lowered, runtime())], [plain, plain]);
  assert.equal(new Set([plain, workloadHash(noLayers, sized(large)), workloadHash(lowered, sized(large))]).size, 3);
  const small = sized({ limits: { memory: '256Mi' } });
  assert.equal(workloadHash(lowered, small), workloadHash(noLayers, small));
  assert.equal(defaultsHash, 'b66fe516eb79e68d', 'as in the releases without the bounds');
});

test('admission refuses a new value outside the bounds, and only warns about a stored one', () => {
  const bounds = compiledDefaults.sidecarResources;
  const huge = sized({ limits: { memory: '3Gi' } });
  assert.match(
    judgeResources(huge, undefined, bounds).refusal ?? '',
    /^spec\.sidecarResources\.limits\.memory: 3Gi is more .* from 64Mi to 2Gi/,
  );
  assert.match(judgeResources(huge, sized({ limits: { memory: '4Gi' } }), bounds).refusal ?? '', /3Gi is more/);
  const { refusal, warnings } = judgeResources(huge, huge, bounds);
  assert.deepEqual([refusal, warnings.length], [undefined, 1]);
  const crossed = sized({ requests: { cpu: '1' }, limits: { cpu: '500m' } });
  assert.match(
    judgeResources(crossed, sized({ requests: { cpu: '1' } }), undefined).refusal ?? '',
    /1 is above the limit 500m/,
  );
});

test('a namespace cannot widen the bounds', () => {
  const parsed = parseConfig('sidecarResources: { max: { cpu: "8" } }', { ...source, layer: 'namespace' });
  assert.match('message' in parsed ? parsed.message : '', /sidecarResources: is a platform setting/);
});
