/** What the tests of this folder do with workloads, pods, roles and mounted files. */

import assert from 'node:assert/strict';
import { renameSync, writeFileSync } from 'node:fs';
import { kinds } from '../../runtime/api/kinds.ts';
import { install, labels } from '../../runtime/api/names.ts';
import { member } from '../../runtime/encoding/json.ts';
import { keyOf } from '../../runtime/encoding/object-key.ts';
import type { Client } from '../../runtime/engine/client/client.ts';
import type { Kind, KubeObject } from '../../runtime/engine/types.ts';
import { eventually } from '../support/engine-bed.ts';
import { untilSays } from '../support/enrolments.ts';
import type { OperatorBed } from '../support/operator-bed.ts';
import { accountIn, applyAll, kindOf, userOf } from '../support/operator-platform.ts';
import type { Written } from '../support/workload-objects.ts';
import { runtimeFor } from '../support/workload-objects.ts';

export const withLabels = (object: Written, more: Readonly<Record<string, string>>): Written => ({
  ...object,
  metadata: { ...object.metadata, labels: { ...object.metadata.labels, ...more } },
});

/** The workload with the protocol label that gets it an AgentCard. */
export const speakingA2a = (object: Written): Written => withLabels(object, { [`${labels.protocolPrefix}a2a`]: '' });

export const stored = (client: Client, object: KubeObject) => client.get(kindOf(object), keyOf(object));

/** Creates the workload, then its AgentRuntime. */
export async function createWithRuntime(client: Client, object: Written): Promise<void> {
  await client.create(kindOf(object), object);
  await client.create(kinds.agentRuntime, runtimeFor(object));
}

/** Creates both and waits for the AgentRuntime's status. */
export async function enrol(client: Client, object: Written, wanted = 'Active/Configured') {
  await createWithRuntime(client, object);
  return untilSays(client, object, wanted);
}

/** The kubelet's part: the pod runs and is ready. */
export async function markReady(client: Client, pod: KubeObject, more: object = {}): Promise<void> {
  const conditions = [{ type: 'Ready', status: 'True', lastTransitionTime: '2026-01-01T00:00:00Z' }];
  const status = { phase: 'Running', conditions, ...more };
  await client.mergePatch({ kind: kinds.pod, ...keyOf(pod) }, { status }, { subresource: 'status' });
}

/** Waits until the API server's RBAC cache has noticed that the operator may no longer do this. */
export function untilForbidden({ transport, objects }: OperatorBed, resourceAttributes: object): Promise<void> {
  const path = '/apis/authorization.k8s.io/v1/subjectaccessreviews';
  const body = { spec: { user: userOf(accountIn(objects)), resourceAttributes } };
  return eventually(async () =>
    assert.equal(member(await transport.request({ method: 'POST', path, body }), 'status', 'allowed'), false),
  );
}

/** Takes a kind out of the operator's roles; returns the function that grants it again. */
export async function revoke(bed: OperatorBed, { apiVersion, plural }: Kind, name = '') {
  const roles = bed.objects.filter(({ kind }) => kind.endsWith('Role'));
  for (const role of roles) {
    const rules = (role['rules'] as readonly { readonly resources: readonly string[] }[])
      .map((rule) => ({ ...rule, resources: rule.resources.filter((resource) => resource !== plural) }))
      .filter(({ resources }) => resources.length > 0);
    await applyAll(bed.client, [{ ...role, rules }]);
  }
  const object = { group: apiVersion.split('/')[0], resource: plural, namespace: install.namespace, name };
  for (const verb of ['get', 'watch']) await untilForbidden(bed, { ...object, verb });
  return () => applyAll(bed.client, roles);
}

/** Atomically, as the kubelet does: a file that is read half written is empty, which is a valid configuration. */
export function replaceFile(file: string, text: string): void {
  writeFileSync(`${file}.next`, text);
  renameSync(`${file}.next`, file);
}
