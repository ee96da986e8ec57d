/** Which installs get `operator-limits`. What it refuses is tested on an API server. */

import assert from 'node:assert/strict';
import test from 'node:test';
import { Testing } from 'cdk8s';
import { operatorLimits } from '../../../constructs/admission-policies/operator-limits.ts';
import type { Permission } from '../../../runtime/engine/types.ts';
import { madeCertificatePermissions } from '../../../runtime/operator/permissions.ts';

function namesWith(more: Partial<Permission>): readonly string[] {
  const chart = Testing.chart();
  const permission: Permission = { apiGroup: '', resources: ['secrets'], verbs: [], scope: 'own', why: '', ...more };
  const permissions = [...madeCertificatePermissions('blue'), permission];
  operatorLimits(chart, { namespace: 'blue-system', serviceAccountName: 'operator', instance: 'blue', permissions });
  return Testing.synth(chart).map(({ metadata }) => metadata.name);
}

test('the policy comes with every right to write Namespaces, or Secrets besides the certificate', () => {
  const policyAndBinding = ['operator-limits-blue', 'operator-limits-blue'];
  assert.deepEqual(namesWith({ verbs: ['create'], scope: 'watched' }), policyAndBinding);
  assert.deepEqual(namesWith({ verbs: ['update'] }), policyAndBinding);
  assert.deepEqual(namesWith({ verbs: ['delete'], resourceNames: ['other'] }), policyAndBinding);
  assert.deepEqual(namesWith({ verbs: ['patch'], resources: ['namespaces'], scope: 'watched' }), policyAndBinding);
  assert.deepEqual(namesWith({ verbs: ['get', 'list', 'watch'], resources: ['secrets', 'namespaces'] }), []);
});
