/** A real API server that calls a webhook server of this process, and a load of admissions through it. */

import assert from 'node:assert/strict';
import { Buffer } from 'node:buffer';
import { after, afterEach, beforeEach, mock } from 'node:test';
import { kinds } from '../../runtime/api/kinds.ts';
import type { ConfigMap, WebhookConfiguration } from '../../runtime/api/kubernetes.ts';
import { createAdmission } from '../../runtime/engine/admission/admission.ts';
import { type ServingCertificate, serveWebhooks } from '../../runtime/engine/admission/server.ts';
import type { CertificateOptions } from '../../runtime/engine/certificates/self-managed.ts';
import { manageCertificates } from '../../runtime/engine/certificates/self-managed.ts';
import { liveReader } from '../../runtime/engine/client/client.ts';
import type { Live, Webhook } from '../../runtime/engine/types.ts';
import { remove } from '../../runtime/operator/install/installed-objects.ts';
import type { Clock } from '../../runtime/process/clock.ts';
import { systemClock } from '../../runtime/process/clock.ts';
import { createHealth } from '../../runtime/process/health.ts';
import { createMetrics } from '../../runtime/process/metrics.ts';
import { startControlPlane } from '../lab/control-plane.ts';
import { captureLog } from '../runtime/engine/admission-fixtures.ts';
import { createBed, eventually, portOf, reach } from '../support/engine-bed.ts';

export const labels = { 'app.kubernetes.io/managed-by': 'rossoctl-operator' };
export const configurationKind = kinds.mutatingWebhookConfiguration;

export const plane = await startControlPlane({ name: 'admission' });
export const { client } = createBed(reach({ port: portOf(plane), certificatesDir: plane.certificatesDir }));
/** Has another name in each test, because a stopped keeper may finish one more write. */
export const secretKey = { namespace: 'default', name: '' };
/** Run after the test, last first. */
export const cleanups: (() => unknown)[] = [];

let count = 0;
beforeEach(() => {
  secretKey.name = `certificate-${++count}`;
});
afterEach(async () => {
  for (const cleanup of cleanups.splice(0).toReversed()) await cleanup();
  await remove(client, { kind: configurationKind, name: 'hooks' });
});
after(async () => {
  await client.close();
  await plane.stop();
});

let admitted = 0;
/** Time passes only with admissions that follow one another, so an API server that stalls does not use up its time to notice a new CA. */
export const admissionClock: Clock = { ...systemClock, monotonicMs: () => admitted * 10 };

/** What a keeper needs, against this cluster; `overrides` win. */
export function keeperOptions(overrides: Partial<CertificateOptions> = {}) {
  const health = createHealth();
  const metrics = createMetrics({ process: false });
  const { log, lines } = captureLog();
  cleanups.push(() => health.stop());
  const reader = liveReader(client);
  const { mock: reads } = mock.method(reader, 'get');
  const options: CertificateOptions = {
    client,
    reader,
    secret: { kind: kinds.secret, key: { ...secretKey } },
    labels,
    fieldManager: 'rossoctl-certificates',
    dnsNames: ['localhost'],
    ipAddresses: ['127.0.0.1'],
    configurations: [{ kind: configurationKind, name: 'hooks' }],
    endpoint: { url: 'https://127.0.0.1:' },
    health,
    metrics,
    log,
    settleMs: 500,
    pollMs: 100,
    ...overrides,
  };
  /** Waits until the keeper has checked a few more times. */
  const untilPolled = (): Promise<void> => {
    const wanted = reads.callCount() + 6;
    return eventually(() => reads.callCount() >= wanted);
  };
  return { options, health, metrics, lines, untilPolled };
}

export function keeper(overrides: Partial<CertificateOptions> = {}) {
  const made = keeperOptions(overrides);
  const kept = manageCertificates(made.options);
  cleanups.push(() => kept.stop());
  return { ...made, kept };
}

/** A keeper whose certificate is served, and a configuration that calls it. */
export async function served(overrides: Partial<CertificateOptions> = {}) {
  const one = keeper(overrides);
  const certificate = await one.kept.certificate;
  const server = await serve(certificate);
  await install(configuration(server.port));
  await eventually(admit);
  return { ...one, certificate, server };
}

export async function serve(certificate: Live<ServingCertificate>) {
  const health = createHealth();
  const metrics = createMetrics({ process: false });
  const { log } = captureLog();
  const webhook: Webhook<ConfigMap> = {
    name: 'inject.rossoctl.io',
    path: '/mutate',
    kind: kinds.configMap,
    review: ({ object }) => {
      if (object === undefined) return Promise.reject(new Error('no object'));
      const metadata = {
        ...object.metadata,
        annotations: { ...object.metadata.annotations, 'corp.example/seen': 'yes' },
      };
      return Promise.resolve({ kind: 'mutate', reason: 'Injected', note: 'seen', object: { ...object, metadata } });
    },
  };
  const server = await serveWebhooks({
    port: 0,
    host: '127.0.0.1',
    certificate,
    webhooks: [webhook as unknown as Webhook],
    admission: createAdmission({ log, metrics }),
    health,
    log,
  });
  cleanups.push(() => server.close({ lingerMs: 0, graceMs: 100 }));
  return server;
}

/** As the installer writes it: two webhooks, `failurePolicy: Fail`, no caBundle. */
export function configuration(port: number, name = 'hooks'): WebhookConfiguration {
  const hook = (hookName: string) => ({
    name: hookName,
    clientConfig: { url: `https://127.0.0.1:${port}/mutate` },
    rules: [{ apiGroups: [''], apiVersions: ['v1'], operations: ['CREATE'], resources: ['configmaps'] }],
    objectSelector: { matchLabels: { admit: hookName.split('.')[0] ?? '' } },
    failurePolicy: 'Fail',
    sideEffects: 'None',
    admissionReviewVersions: ['v1'],
    timeoutSeconds: 30,
  });
  const { apiVersion, kind } = configurationKind;
  return { apiVersion, kind, metadata: { name }, webhooks: [hook('inject.rossoctl.io'), hook('other.rossoctl.io')] };
}

export async function install(object: WebhookConfiguration): Promise<void> {
  const body = object as WebhookConfiguration & Readonly<Record<string, unknown>>;
  await client.apply({ kind: configurationKind, body }, { fieldManager: 'installer' });
}

export async function bundle(): Promise<string> {
  const { webhooks = [] } = await client.get(configurationKind, { name: 'hooks' });
  return Buffer.from(webhooks[0]?.clientConfig.caBundle ?? '', 'base64').toString();
}

export async function setBundle(pem: string): Promise<void> {
  const value = Buffer.from(pem).toString('base64');
  const operations = [0, 1].map((at) => ({ op: 'add', path: `/webhooks/${at}/clientConfig/caBundle`, value }));
  await client.jsonPatch({ kind: configurationKind, name: 'hooks' }, operations);
}

/** One admission by the API server, as a dry run. */
export async function admit(data: Readonly<Record<string, string>> = {}): Promise<void> {
  const annotations = { 'corp.example/x': '1' };
  const metadata = { namespace: 'default', generateName: 'admit-', labels: { admit: 'inject' }, annotations };
  const object: ConfigMap = { apiVersion: 'v1', kind: 'ConfigMap', metadata, data };
  const before = admitted;
  const made = await client.create(kinds.configMap, object, { dryRun: true, retries: 0 });
  assert.deepEqual(made.metadata.annotations, { ...annotations, 'corp.example/seen': 'yes' });
  assert.deepEqual(made.data ?? {}, data);
  admitted = Math.max(admitted, before + 1);
}
