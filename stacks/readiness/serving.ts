/** Makes a Pulumi program wait for an agent that it has registered, and fails the update if the agent is broken. */

import { setMaxListeners } from 'node:events';
import { type CustomResource, type CustomTimeouts, log, type Output, type Resource, runtime } from '@pulumi/pulumi';
import { parseDuration } from '../../runtime/encoding/duration.ts';
import type { ObjectMeta } from '../../runtime/engine/types.ts';
import { perRun } from '../per-run.ts';
import { settled, valueOf } from '../settled.ts';
import { updateFailure } from '../update-failure.ts';
import type { ProviderCluster } from './connect.ts';
import type { AppliedVersion } from './verdict.ts';
import type { WaitOptions, WaitResult } from './waiting.ts';

/** A Kubernetes object as a resource. Each of its inputs is also an output, with the value that the provider returned. */
export type ObjectResource = CustomResource & { readonly metadata: Output<ObjectMeta | undefined> };

export interface RegisteredAgent {
  readonly runtime: ObjectResource;
  readonly workload: ObjectResource | undefined;
}

export interface ServingOptions {
  /** The component on whose row progress and warnings are shown. */
  readonly owner: Resource;
  readonly timeouts: CustomTimeouts;
  readonly defaultTimeoutMs: number;
  readonly hasKeycloak: boolean;
  /** Secret values, which Kubernetes may quote in a message. */
  readonly secrets: readonly string[];
}

/**
 * State that all waits of a run share. The first broken agent aborts the others, so that a slow agent cannot delay the
 * failure.
 */
const runState = perRun(() => {
  const failing = new AbortController();
  setMaxListeners(0, failing.signal);
  return { failing, beganMs: Date.now() };
});

/** Whether this run changes a cluster. A preview does not, and neither does a unit test with Pulumi's mocks. */
export function isRealUpdate(): boolean {
  if (runtime.isDryRun() || runtime.getEngine() === undefined) return false;
  // Record the start time of the run before its first object is created.
  runState();
  return true;
}

/** Resolves when a call to the agent would work. Rejects if it is broken or takes too long. */
export async function serving(agent: RegisteredAgent, options: ServingOptions): Promise<void> {
  const ofWorkload = await valueOf(agent.workload?.metadata);
  const workload = versionOf(ofWorkload);
  if (agent.workload !== undefined && workload === undefined) return;
  await waitFor(agent.runtime, options, async ({ namespace, name, applied }, waitOptions) => {
    // The HTTP client is large, and previews do not need it.
    const { waitUntilServing } = await import('./agent-wait.ts');
    const { hasKeycloak } = options;
    return waitUntilServing({ namespace, name, runtime: applied, workload, hasKeycloak }, waitOptions);
  });
}

/** Resolves when the bundled Keycloak has prepared its realm. Rejects if it cannot start or takes too long. */
export function keycloakServing(deployment: ObjectResource, options: ServingOptions): Promise<void> {
  return waitFor(deployment, options, async ({ namespace }, waitOptions) => {
    const { waitForKeycloak } = await import('./keycloak-wait.ts');
    return waitForKeycloak(namespace, waitOptions);
  });
}

interface Created {
  readonly namespace: string;
  readonly name: string;
  readonly applied: AppliedVersion;
}

async function waitFor(
  resource: ObjectResource,
  { owner, timeouts, defaultTimeoutMs, secrets }: ServingOptions,
  wait: (object: Created, options: WaitOptions) => Promise<WaitResult>,
): Promise<void> {
  const metadata = await valueOf(resource.metadata);
  const applied = versionOf(metadata);
  // The object has no UID if the provider only renders YAML, or if `--target` skipped it.
  if (applied === undefined) return;
  const { namespace = 'default', name = '', creationTimestamp = '' } = metadata ?? {};
  const { failing, beganMs } = runState();
  // The API server's clock may be a little behind.
  const isNew = Date.parse(creationTimestamp) >= beganMs - 5_000;
  const redacted = (line: string) => secrets.reduce((text, secret) => text.replaceAll(secret, '[secret]'), line);
  const result = await wait(
    { namespace, name, applied },
    {
      cluster: await clusterOf(resource),
      timeoutMs: parseDuration((isNew ? timeouts.create : timeouts.update) ?? '') || defaultTimeoutMs,
      signal: failing.signal,
      report: (line) => void log.info(redacted(line), owner, undefined, true),
    },
  );
  if ('failure' in result) {
    failing.abort(updateFailure(redacted(result.failure)));
    throw failing.signal.reason;
  }
  for (const line of result.warnings) await log.warn(redacted(line), owner);
}

function versionOf(metadata: ObjectMeta | undefined): AppliedVersion | undefined {
  return metadata?.uid === undefined ? undefined : { uid: metadata.uid, generation: metadata.generation };
}

/**
 * Reads the cluster settings from the outputs of the resource's provider, or from the stack's configuration for the
 * default provider.
 */
async function clusterOf(resource: Resource): Promise<ProviderCluster> {
  const provider = resource.getProvider('kubernetes:core/v1:ConfigMap') as Record<string, unknown> | undefined;
  const config = runtime.allConfig();
  const settingOf = async (key: string) =>
    textOf((await settled(provider === undefined ? config[`kubernetes:${key}`] : provider[key])).value);
  const [kubeconfig, context, cluster] = await Promise.all(['kubeconfig', 'context', 'cluster'].map(settingOf));
  return { kubeconfig, context, cluster };
}

/** A kubeconfig may also be given as an object. */
function textOf(value: unknown): string | undefined {
  if (value === undefined || value === null || value === '') return undefined;
  return typeof value === 'string' ? value : JSON.stringify(value);
}
