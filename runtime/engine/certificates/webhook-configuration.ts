/** Checks a webhook configuration, reads its CA bundles and builds the patch that updates them. */

import { Buffer } from 'node:buffer';
import { keyText } from '../../encoding/object-key.ts';
import type { Fields, models } from '../../encoding/wire.ts';
import type { Kind, KubeObject } from '../types.ts';

/** The fields that this folder reads from a MutatingWebhookConfiguration or ValidatingWebhookConfiguration. */
export interface WebhookConfigurationObject extends KubeObject {
  readonly webhooks?: readonly Fields<models.V1ValidatingWebhook, 'name' | 'clientConfig'>[];
}

export interface ConfigurationRef {
  readonly kind: Kind<WebhookConfigurationObject>;
  readonly name: string;
}

/** How the API server reaches us: a Service, or a base URL when the process runs outside the cluster. */
export type WebhookEndpoint =
  | { readonly service: { readonly namespace: string; readonly name: string } }
  | { readonly url: string };

/** Explains why the API server cannot reach us through this configuration, or returns undefined if it can. */
export function configurationProblem(
  { kind, name }: ConfigurationRef,
  configuration: WebhookConfigurationObject | undefined,
  endpoint: WebhookEndpoint,
): string | undefined {
  const it = `${kind.kind} ${name}`;
  if (configuration === undefined)
    return `${it} does not exist: install it, or set the name under which it was installed`;
  const { webhooks = [] } = configuration;
  if (webhooks.length === 0) return `${it} has no webhooks`;
  for (const { name: webhook, clientConfig } of webhooks) {
    const elsewhere = wrongEndpoint(clientConfig, endpoint);
    if (elsewhere !== undefined) return `webhook ${webhook} of ${it} ${elsewhere}`;
    if ((clientConfig.caBundle ?? '') === '') return `webhook ${webhook} of ${it} has an empty caBundle`;
  }
  return undefined;
}

type ClientConfig = NonNullable<WebhookConfigurationObject['webhooks']>[number]['clientConfig'];

function wrongEndpoint({ service, url }: ClientConfig, endpoint: WebhookEndpoint): string | undefined {
  if ('url' in endpoint) return url?.startsWith(endpoint.url) === true ? undefined : `does not call ${endpoint.url}`;
  const wanted = `Service ${keyText(endpoint.service)}`;
  if (service === undefined) return `calls ${url ?? 'nothing'} instead of ${wanted}`;
  const actual = `Service ${keyText(service)}`;
  return actual === wanted ? undefined : `calls ${actual} instead of ${wanted}`;
}

/** Returns the CA bundle of each webhook, as PEM. */
export function bundlesIn(configuration: WebhookConfigurationObject): readonly string[] {
  return (configuration.webhooks ?? []).map(({ clientConfig }) => decode(clientConfig.caBundle));
}

function decode(base64 = ''): string {
  return Buffer.from(base64, 'base64').toString('utf8');
}

/**
 * The JSON Patch that sets this bundle on every webhook, guarded by the resourceVersion; empty if nothing changes.
 * Server-side apply does not work here. The list is keyed by `name`, so the installer would get 422 when it removes an
 * entry that we partly own, and `clientConfig` already has an owner.
 */
export function bundleOperations(configuration: WebhookConfigurationObject, bundle: string): readonly unknown[] {
  const value = Buffer.from(bundle).toString('base64');
  const operations: unknown[] = [];
  for (const [at, { name, clientConfig }] of (configuration.webhooks ?? []).entries()) {
    if (clientConfig.caBundle === value) continue;
    operations.push({ op: 'test', path: `/webhooks/${at}/name`, value: name });
    operations.push({ op: 'add', path: `/webhooks/${at}/clientConfig/caBundle`, value });
  }
  if (operations.length === 0) return [];
  const { resourceVersion } = configuration.metadata;
  return [{ op: 'test', path: '/metadata/resourceVersion', value: resourceVersion }, ...operations];
}
