/** Detects installed objects that do not match this operator: outdated CRDs and webhooks left by another install. */

import { type ComparedCrd, certainNarrowings } from '../../api/crd-narrowing.ts';
import type { CrdManifest } from '../../api/crds.ts';
import type { WebhookConfiguration, WebhookEntry } from '../../api/kubernetes.ts';
import { instanceOfRegistration, operatorPodLabels, webhookConfigurationsOf, webhooks } from '../../api/names.ts';
import { release } from '../../api/release.ts';
import { keyText } from '../../encoding/object-key.ts';
import { shortClauses } from '../../encoding/sentence.ts';
import { coversNamespace } from './webhook-namespaces.ts';

export interface InstallObstacle {
  readonly kind: string;
  readonly name: string;
  /** A message that says what is wrong and what to do. */
  readonly sentence: string;
  /**
   * Set for an outdated CRD. It holds the CRD and everything that it lacks, whereas `sentence` names only the first few
   * items.
   */
  readonly older?: { readonly missing: readonly string[]; readonly definition: ComparedCrd };
}

const remedy = `apply the CustomResourceDefinitions of release ${release} (folder 10-crds of its manifests); no restart is needed`;
const maxNamed = 3;

/**
 * Compares the cluster's CRD (`live`, undefined if it is missing) with the one that this operator was built with. A CRD
 * that accepts more comes from a newer release and is fine. A different pattern is accepted too, because it may be
 * wider, and because the API server reports clearly if it rejects a value.
 */
export function crdObstacle(known: CrdManifest, live: ComparedCrd | undefined): InstallObstacle | undefined {
  const { kind, metadata } = known;
  const obstacle = { kind, name: metadata.name };
  const it = `${kind} ${metadata.name}`;
  if (live === undefined) return { ...obstacle, sentence: `${it} does not exist: ${remedy}` };
  const missing = certainNarrowings(known, live);
  if (missing.length === 0) return undefined;
  const what = shortClauses(missing, maxNamed);
  const sentence = `${it} is older than this operator (${what}), so the API server drops or refuses what it lacks: ${remedy}`;
  return { ...obstacle, sentence, older: { missing, definition: live } };
}

/** Identifies this install among the cluster's webhook configurations. */
export interface OwnInstall {
  /** The Service through which the API server calls this install's webhooks. */
  readonly service: { readonly namespace: string; readonly name: string };
  /** Empty for an install without an instance name. */
  readonly instance: string;
  /** The namespaces that the install watches. An empty list means all namespaces. */
  readonly namespaces: readonly string[];
}

/**
 * Reports a webhook configuration of this platform that belongs to an older install or to another implementation. It
 * matches the same pods, and with `failurePolicy: Fail` rejects them when its backend is gone. A configuration that
 * matches none of our namespaces belongs to a neighbouring install and is fine.
 */
export function leftoverObstacle(
  kind: string,
  configuration: Pick<WebhookConfiguration, 'metadata' | 'webhooks'>,
  own: OwnInstall,
): InstallObstacle | undefined {
  const { name = '', labels = {} } = configuration.metadata;
  if (Object.values(webhookConfigurationsOf(own.instance)).includes(name)) return undefined;
  const { webhooks: entries = [] } = configuration;
  const nameLabel = 'app.kubernetes.io/name' as const;
  const isLabelled = labels[nameLabel] === operatorPodLabels[nameLabel];
  const hook =
    entries.find((entry) => isOfPlatform(entry, own)) ??
    (isLabelled ? entries.find((entry) => concerns(entry, own)) : undefined);
  if (hook === undefined) return undefined;
  const consequence =
    hook.failurePolicy === 'Ignore'
      ? 'is called in addition to this install’s webhooks'
      : 'refuses every matching request when that call fails';
  const remedy = `delete it (kubectl delete ${kind.toLowerCase()} ${name})${inUse(hook, instanceOfRegistration(name), own)}`;
  const sentence = `${kind} ${name} is left over from another install: its webhook ${hook.name} calls ${calledBy(hook)} and ${consequence}; ${remedy}`;
  return { kind, name, sentence };
}

function isOfPlatform(entry: WebhookEntry, own: OwnInstall): boolean {
  const { name, clientConfig } = entry;
  const { service, url = '' } = clientConfig;
  if (callsUs(entry, own)) return true;
  const isOurs = Object.values(webhooks).some(
    (ours) => ours.name === name || service?.path === ours.path || url.endsWith(ours.path),
  );
  return isOurs && concerns(entry, own);
}

function callsUs({ clientConfig: { service } }: WebhookEntry, own: OwnInstall): boolean {
  return service?.namespace === own.service.namespace && service.name === own.service.name;
}

/** Whether the webhook matches a namespace that this install watches. */
function concerns(entry: WebhookEntry, { namespaces }: OwnInstall): boolean {
  return namespaces.length === 0 || namespaces.some((namespace) => coversNamespace(entry, namespace));
}

/** Returns an alternative remedy, in case the other install is still in use. */
function inUse(entry: WebhookEntry, instance: string | undefined, own: OwnInstall): string {
  if (callsUs(entry, own)) return '';
  const both = own.namespaces.filter((namespace) => coversNamespace(entry, namespace));
  if (both.length > 0) return `, or, if that install is still in use, let only one of the two watch ${both.join(', ')}`;
  if (instance === undefined || instance === '') return '';
  return `, or, if the install ${instance} is still in use, restrict this one to namespaces that no other install watches`;
}

function calledBy({ clientConfig: { service, url } }: WebhookEntry): string {
  return service === undefined ? (url ?? 'nobody') : `Service ${keyText(service)}`;
}

/** Trims a webhook configuration for the cache. A cluster has many of them, and they consist mostly of CA bundles. */
export function keptRegistration({ apiVersion, kind, metadata, webhooks: entries = [] }: WebhookConfiguration) {
  const { name, uid, resourceVersion, labels } = metadata;
  const kept = entries.map(({ name: hook, failurePolicy, namespaceSelector, clientConfig: { service, url } }) => ({
    name: hook,
    failurePolicy,
    namespaceSelector,
    clientConfig: { service, url },
  }));
  return { apiVersion, kind, metadata: { name, uid, resourceVersion, labels }, webhooks: kept } as WebhookConfiguration;
}
