/**
 * Sets up the TLS certificate with which the operator serves its webhooks and the stream. The operator either issues
 * the certificate itself or reads it from mounted files, and checks it again whenever its Secret or a webhook
 * configuration changes.
 */

import { kinds } from '../api/kinds.ts';
import { fieldManagers, labels, managedBy, webhookConfigurationsOf } from '../api/names.ts';
import type { Cache } from '../engine/cache/cache.ts';
import { followCertificateFiles } from '../engine/certificates/mounted-files.ts';
import { type CertificateManager, manageCertificates } from '../engine/certificates/self-managed.ts';
import type { WebhookEndpoint } from '../engine/certificates/webhook-configuration.ts';
import { type Client, liveReader } from '../engine/client/client.ts';
import type { Log, Watch } from '../engine/types.ts';
import type { Health } from '../process/health.ts';
import type { Metrics } from '../process/metrics.ts';
import type { Settings } from './settings.ts';

export function configurationsOf({ instance }: Settings) {
  const { injector, validator } = webhookConfigurationsOf(instance);
  return [
    { kind: kinds.mutatingWebhookConfiguration, name: injector },
    { kind: kinds.validatingWebhookConfiguration, name: validator },
  ] as const;
}

export interface CertificateDependencies {
  readonly settings: Settings;
  readonly client: Client;
  readonly cache: Cache;
  readonly health: Health;
  readonly metrics: Metrics;
  readonly log: Log;
}

function endpointOf({ webhookHost, webhookPort, namespace, webhookService }: Settings): WebhookEndpoint {
  return webhookHost === ''
    ? { service: { namespace, name: webhookService } }
    : { url: `https://${webhookHost.includes(':') ? `[${webhookHost}]` : webhookHost}:${webhookPort}` };
}

/** Returns the names for the certificate, which are the Service's DNS names unless `--webhook-host` is set. */
function subjectOf({ webhookHost, namespace, webhookService }: Settings) {
  if (webhookHost === '')
    return { dnsNames: [`${webhookService}.${namespace}.svc`, `${webhookService}.${namespace}.svc.cluster.local`] };
  return /^[0-9.]+$|:/.test(webhookHost)
    ? { dnsNames: ['localhost'], ipAddresses: [webhookHost] }
    : { dnsNames: [webhookHost] };
}

function watchesOf(settings: Settings): readonly Watch[] {
  const { namespace, certificateSecret, certificates } = settings;
  const own: Watch = {
    id: 'certificate-secret',
    kind: kinds.secret,
    namespace,
    name: certificateSecret,
    metadataOnly: true,
  };
  return [
    ...configurationsOf(settings).map(({ kind, name }): Watch => ({ id: name, kind, name, metadataOnly: true })),
    ...(certificates === 'self-managed' ? [own] : []),
  ];
}

/**
 * How long a new CA is published before it is used. Sidecars get the CA through a mounted ConfigMap, which the kubelet
 * refreshes within about two minutes.
 */
const newAuthorityMs = 300_000;

export function startCertificates(dependencies: CertificateDependencies): CertificateManager {
  const { settings, client, cache, health, metrics, log } = dependencies;
  const reader = liveReader(client);
  const configurations = configurationsOf(settings);
  const shared = { reader, configurations, endpoint: endpointOf(settings), newAuthorityMs, health, metrics, log };
  const certificates =
    settings.certificates === 'files'
      ? followCertificateFiles({ ...shared, directory: settings.certificateDir })
      : manageCertificates({
          ...shared,
          ...subjectOf(settings),
          client,
          secret: { kind: kinds.secret, key: { namespace: settings.namespace, name: settings.certificateSecret } },
          labels: { [labels.managedBy]: managedBy },
          fieldManager: fieldManagers.certificates,
        });
  for (const watch of watchesOf(settings)) cache.subscribe(watch, () => certificates.refresh());
  return certificates;
}
