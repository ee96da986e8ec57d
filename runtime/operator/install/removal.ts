/** Releases all workloads when the operator stops because it is being uninstalled, so that no finalizer is left behind. */

import { kinds } from '../../api/kinds.ts';
import type { WebhookConfiguration } from '../../api/kubernetes.ts';
import { webhookConfigurationsOf } from '../../api/names.ts';
import { type Client, liveReader } from '../../engine/client/client.ts';
import type { Manager } from '../../engine/controller/manager.ts';
import type { LiveReader, Log } from '../../engine/types.ts';
import { sentenceOf } from '../../process/errors.ts';
import type { Settings } from '../settings.ts';
import { leftoverObstacle, type OwnInstall } from './installation-obstacles.ts';

/** The pod's `terminationGracePeriodSeconds`, minus the time for the rest of the shutdown. */
const withinMs = 270_000;
/** An unresponsive API server must not block the shutdown. */
const readTimeoutMs = 3_000;

export interface Removal {
  readonly manager: Manager;
  /** This client must not queue behind the controllers' requests, because its reads time out within seconds. */
  readonly client: Client;
  readonly settings: Pick<Settings, 'namespace' | 'deploymentName' | 'webhookService' | 'instance' | 'namespaces'>;
  readonly log: Log;
}

/**
 * Called on SIGTERM. If the install is being removed, the leader undoes its changes and removes its finalizers.
 * AgentRuntimes and AgentCards remain, to be deleted with their CRDs or reused by the next install.
 */
export async function releaseIfUninstalling({ manager, client, settings, log }: Removal): Promise<void> {
  if (!manager.health().lease.isHeld) return;
  const deletion = await deletionOf(liveReader(client, AbortSignal.timeout(readTimeoutMs)), settings, log);
  if (deletion === 'background') {
    log.warn('the install is gone, but workloads stay enrolled: install it again, or run npx rossoctl uninstall');
  }
  if (deletion !== 'foreground') return;
  log.info('the install is being removed: releasing every workload');
  const left = await manager.releaseAll(withinMs);
  if (left === 0) log.info('every workload was released');
  else log.error('not every workload was released in time: run npx rossoctl uninstall', { left });
}

/**
 * Tells whether the install is being removed. That requires two things which no update, crash or single mistake causes
 * together: the operator's Deployment is deleted, and no webhook of this or a succeeding install covers the watched
 * namespaces.
 *
 * Workloads are released only after a `foreground` deletion. A `background` deletion removes the operator's roles at
 * the same time, so a release would reach some workloads and miss the others.
 */
async function deletionOf(live: LiveReader, settings: Removal['settings'], log: Log) {
  const { namespace, deploymentName, webhookService, instance, namespaces } = settings;
  const own = { service: { namespace, name: webhookService }, instance, namespaces };
  try {
    const deployment = await live.get(kinds.deployment, { namespace, name: deploymentName });
    if (deployment !== undefined && deployment.metadata.deletionTimestamp === undefined) return 'none';
    const both = [kinds.mutatingWebhookConfiguration, kinds.validatingWebhookConfiguration];
    const registered = await Promise.all(both.map((kind) => live.list(kind)));
    if (registered.flat().some((each) => isAbout(each, own))) return 'none';
    return deployment === undefined ? 'background' : 'foreground';
  } catch (error) {
    log.warn('cannot determine whether the install is being removed', { reason: sentenceOf(error) });
    return 'none';
  }
}

function isAbout(registration: WebhookConfiguration, own: OwnInstall): boolean {
  const names: readonly string[] = Object.values(webhookConfigurationsOf(own.instance));
  return (
    names.includes(registration.metadata.name ?? '') ||
    leftoverObstacle(registration.kind, registration, own) !== undefined
  );
}
