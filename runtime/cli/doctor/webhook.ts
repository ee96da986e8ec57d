/** Checks that the API server reaches the injection webhook, by creating a pod as a dry run. */

import { type CheckOutcome, failed, ok, unknown } from '../../api/checks.ts';
import { kinds } from '../../api/kinds.ts';
import type { Pod, WebhookEntry } from '../../api/kubernetes.ts';
import { labels, webhooks } from '../../api/names.ts';
import { webhookFailureOf } from '../../api/webhook-failure.ts';
import { ApiError } from '../../engine/errors.ts';
import { systemClock } from '../../process/clock.ts';
import { createDeadline } from '../../process/deadline.ts';
import { untilAborted } from '../../process/until-aborted.ts';
import { isReady } from '../../workload/pods.ts';
import { selects } from '../../workload/selector.ts';
import { ifForbidden } from '../cluster/connection.ts';
import { reportedWebhookFailure } from '../cluster/lease.ts';
import type { Cluster } from './check.ts';
import { operatorPods } from './operator.ts';
import { restricted } from './probe-objects.ts';

export async function webhookReachable(cluster: Cluster): Promise<CheckOutcome> {
  const { name } = webhooks.inject;
  const hook = await injector(cluster);
  if (hook === undefined) {
    return failed(
      `The webhook ${name} is not registered, so pods start without sidecars. Apply the platform's manifests.`,
    );
  }
  if (hook.failurePolicy !== 'Fail') {
    return failed(`The webhook ${name} lets pods start without sidecars when it fails. Set its failurePolicy to Fail.`);
  }
  const namespace = await namespaceFor(hook, cluster);
  if (namespace === undefined) {
    const selector = JSON.stringify(hook.namespaceSelector);
    if (cluster.namespace !== undefined) {
      const hint =
        cluster.namespace === cluster.operatorNamespace ? "-n takes a namespace of agents, not the operator's. " : '';
      return failed(
        `${hint}There is no namespace ${cluster.namespace} that matches the webhook's selector: ${selector}`,
      );
    }
    const reported = await reportedWebhookFailure(cluster.reader, cluster.operatorNamespace);
    return reported
      ? failed(reported.message)
      : unknown(`No namespace matches the webhook's selector yet: ${selector}`);
  }
  return dryRun(namespace, cluster);
}

/**
 * The API server waits ten seconds for a webhook that a firewall blocks. After this shorter time, a failure that the
 * operator has already recorded is reported instead.
 */
const earlyReportMs = 5_000;

async function dryRun(namespace: string, cluster: Cluster): Promise<CheckOutcome> {
  const trial = cluster.client.create(kinds.pod, trialPod(namespace), { dryRun: true, retries: 0 });
  const deadline = createDeadline(systemClock, undefined, earlyReportMs);
  try {
    if ((await untilAborted(trial, deadline.signal).finally(() => deadline.end())) === undefined) {
      const reported = await reportedWebhookFailure(cluster.reader, cluster.operatorNamespace);
      if (reported !== undefined) return failed(reported.message);
    }
    await trial;
    return ok(`The API server reaches it (a dry run of a pod in namespace ${namespace}).`);
  } catch (error) {
    const failure = error instanceof ApiError ? webhookFailureOf(error.message) : undefined;
    if (failure === undefined) throw error;
    const pods = await operatorPods(cluster).catch(ifForbidden([]));
    const remedy = pods.length > 0 && !pods.some(isReady) ? 'No pod of the operator is ready' : failure.remedy;
    return failed(`New pods of agents are refused: ${failure.cause}. ${remedy}.`);
  }
}

async function injector({ reader, operatorNamespace }: Cluster): Promise<WebhookEntry | undefined> {
  const all = await reader.list(kinds.mutatingWebhookConfiguration, {});
  return all
    .flatMap((registration) => registration.webhooks ?? [])
    .filter(({ name }) => name === webhooks.inject.name)
    .find(({ clientConfig: { service } }) => service === undefined || service.namespace === operatorNamespace);
}

/** Finds a namespace that the webhook matches. */
async function namespaceFor(hook: WebhookEntry, { reader, namespace }: Cluster): Promise<string | undefined> {
  const all = await reader.list(kinds.namespace, { ...(namespace && { fields: `metadata.name=${namespace}` }) });
  return all
    .map(({ metadata }) => metadata)
    .find((each) => each.deletionTimestamp === undefined && selects(hook.namespaceSelector ?? {}, each.labels ?? {}))
    ?.name;
}

function trialPod(namespace: string): Pod {
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { namespace, generateName: 'rossoctl-doctor-', labels: { [labels.type]: 'agent' } },
    spec: { containers: [{ name: 'dry-run', image: 'dry-run.invalid/never-pulled:1', securityContext: restricted }] },
  };
}
