/** The order of docs/reference/installation.md by which the webhooks' certificate changes hands: to somebody else, as cert-manager is, and back to the operator. */

import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import path from 'node:path';
import { test } from 'node:test';
import { kinds } from '../../runtime/api/kinds.ts';
import { install } from '../../runtime/api/names.ts';
import { makeAuthority, makeLeaf } from '../../runtime/engine/certificates/authority.ts';
import { isNotFound } from '../../runtime/engine/errors.ts';
import type { KubeObject } from '../../runtime/engine/types.ts';
import { eventually } from '../support/engine-bed.ts';
import { untilDeleted } from '../support/enrolments.ts';
import { untilReady, useOperatorBed } from '../support/operator-bed.ts';
import { applyAll, kindOf, platformObjects } from '../support/operator-platform.ts';
import { workload } from '../support/workload-objects.ts';
import { assertGranted, grantsIn, grantText } from './grants.ts';
import { enrol, untilForbidden } from './objects.ts';

const bed = await useOperatorBed('certificate-switch');
const { client } = bed;

const secret = { namespace: install.namespace, name: install.certificateSecret };
const validity = { notBefore: new Date(Date.now() - 60_000), notAfter: new Date(Date.now() + 3_600_000) };

/** The folder `30-rbac` of an install. */
async function applyRights(certificates: 'self-managed' | 'cert-manager') {
  const rights = platformObjects({ certificates }, bed.service.port).filter(({ kind }) => kind.includes('Role'));
  await applyAll(client, rights);
  return grantsIn(rights);
}

/** What cert-manager does: a Secret, mounted as files, and its authority in both registrations. */
async function certify(): Promise<void> {
  const authority = await makeAuthority('test', validity);
  const dnsNames = [`${install.webhookService}.${install.namespace}.svc`];
  const { certificate, key } = await makeLeaf({ ...validity, authority, dnsNames });
  const base64 = (text: string) => Buffer.from(text).toString('base64');
  await client.create(kinds.secret, {
    apiVersion: 'v1',
    kind: 'Secret',
    metadata: secret,
    data: { 'tls.crt': base64(certificate), 'tls.key': base64(key), 'ca.crt': base64(authority.certificate) },
  } as KubeObject);
  writeFileSync(path.join(bed.dir, 'tls.crt'), certificate);
  writeFileSync(path.join(bed.dir, 'tls.key'), key);
  const caBundle = base64(authority.certificate);
  for (const object of bed.objects.filter(({ kind }) => kind.endsWith('WebhookConfiguration'))) {
    const live = await client.get(kindOf(object), { name: object.metadata.name ?? '' });
    const { webhooks } = live as KubeObject & { readonly webhooks: readonly { readonly clientConfig: object }[] };
    const trusting = webhooks.map((hook) => ({ ...hook, clientConfig: { ...hook.clientConfig, caBundle } }));
    await client.replace(kindOf(object), { ...live, webhooks: trusting } as KubeObject);
  }
}

test('to cert-manager: without the right the operator leaves the Secret deleted and stays ready', async () => {
  const own = await bed.startWorking('own');
  await applyRights('cert-manager');
  await untilForbidden(bed, { verb: 'create', resource: 'secrets', namespace: secret.namespace });
  await client.remove({ kind: kinds.secret, ...secret });
  await eventually(() => own.lines.some(({ msg }) => msg === 'certificates cannot be updated'));
  await assert.rejects(client.get(kinds.secret, secret), isNotFound);
  assert.equal((await own.readiness())?.ok, true);
  await own.stop();
});

test('with a mounted certificate it enrols a workload, without a right to Secrets or to patch webhook configurations', async () => {
  const grants = await applyRights('cert-manager');
  assert.doesNotMatch(grants.map(grantText).join('\n'), /secrets|patch admissionregistration/);
  await certify();
  const operator = await bed.startWorking('mounted', { flags: { certificates: 'files', 'certificate-dir': bed.dir } });
  await untilDeleted(client, await enrol(client, workload('Deployment', 'default', 'weather')));
  await operator.stop();
  assertGranted(bed.requestsOf(operator), grants);
});

test('and back: a Secret that is not the operator’s is left alone until it is deleted', async () => {
  await applyRights('self-managed');
  const own = await bed.start('own-again', { flags: { 'leader-elect': 'false' } });
  await eventually(async () =>
    assert.match(await own.problem('certificate'), /rossoctl-webhook-certificate holds data but lacks the label/),
  );
  await client.remove({ kind: kinds.secret, ...secret });
  await untilReady(own);
  const made = await client.get(kinds.secret, secret);
  assert.equal(made.metadata.labels?.['app.kubernetes.io/managed-by'], 'rossoctl-operator');
  await own.stop();
});
