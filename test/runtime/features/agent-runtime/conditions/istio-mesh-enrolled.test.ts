/** Tests how the condition `IstioMeshEnrolled` follows a Namespace's labels, and how it affects `Healthy`. */

import assert from 'node:assert/strict';
import test from 'node:test';
import { ambientLabels } from '../../../../../runtime/api/istio.ts';
import type { ObjectMeta } from '../../../../../runtime/engine/types.ts';
import { healthy } from '../../../../../runtime/features/agent-runtime/conditions/healthy.ts';
import { istioMeshEnrolled } from '../../../../../runtime/features/agent-runtime/conditions/istio-mesh-enrolled.ts';

const target = { unsupported: '' };
const annotations = { 'rossoctl.io/istio-mesh': 'disabled' };

const rows: readonly [string, ObjectMeta, string, RegExp][] = [
  ['both labels', { labels: ambientLabels }, 'True NamespaceLabeled', /does not check whether Istio is running.*15008/],
  [
    'one label',
    { labels: { 'istio-discovery': 'enabled' } },
    'False LabelsMissing',
    /lacks istio.io\/dataplane-mode\./,
  ],
  ['the annotation', { annotations }, 'False OptedOut', /istio-mesh=disabled.*ambient mode\.$/],
  ['the annotation beside the labels', { annotations, labels: ambientLabels }, 'False OptedOut', /still has the label/],
  ['another mode', { labels: { 'istio.io/dataplane-mode': 'none' } }, 'False OptedOut', /dataplane-mode=none/],
  ['another discovery', { labels: { 'istio-discovery': 'blue' } }, 'False OptedOut', /istio-discovery=blue/],
  ['injection', { labels: { 'istio-injection': 'enabled' } }, 'False SidecarMode', /istio-injection=enabled/],
  ['a revision', { labels: { 'istio.io/rev': 'stable' } }, 'False SidecarMode', /istio.io\/rev=stable/],
  [
    'a revision with injection disabled',
    { labels: { ...ambientLabels, 'istio.io/rev': 'stable', 'istio-injection': 'disabled' } },
    'True NamespaceLabeled',
    /is labelled/,
  ],
];

for (const [name, metadata, expected, says] of rows) {
  test(`a Namespace with ${name}: ${expected}, and the agent is healthy`, () => {
    const conditions = istioMeshEnrolled({ meshNamespace: { name: 'team', ...metadata }, target });
    const { status, reason, message } = conditions[0] ?? assert.fail();
    assert.equal(`${status} ${reason}`, expected);
    assert.match(message, says);
    const health = healthy(conditions, false);
    assert.deepEqual([health.status, health.reason], ['True', reason === 'LabelsMissing' ? reason : 'Serving']);
  });
}
