/** Makes a Pulumi program wait for an agent that it has registered, and fails the update if the agent is broken. */

import { setMaxListeners } from 'node:events';
import { type CustomResource, log, Output, output, type Resource, runtime } from '@pulumi/pulumi';
import type { ObjectMeta } from '../../runtime/engine/types.ts';
import { perRun } from '../per-run.ts';
import { updateFailure } from '../update-failure.ts';
import type { ProviderCluster } from './namespace-reader.ts';
import type { Written } from './verdict.ts';

/** A Kubernetes object as a resource. Each of its inputs is also an output, with the value that the provider returned. */
export type ObjectResource = CustomResource & { readonly metadata: Output<ObjectMeta | undefined> };

export interface RegisteredAgent {
  readonly runtime: ObjectResource;
  readonly workload: ObjectResource | undefined;
}

export interface ServingOptions {
  /** The component on whose row progress and warnings are shown. */
  readonly owner: Resource;
  readonly timeoutsMs: { readonly create: number; readonly update: number };
  readonly hasKeycloak: boolean;
  /** Secret values, which Kubernetes may quote in a message. */
  readonly secrets: readonly string[];
}

/** The first broken agent ends all waits of the run, or a slow agent would delay the failure. */
const runState = perRun(() => {
  const failing = new AbortController();
  setMaxListeners(0, failing.signal);
  return { failing, beganMs: Date.now() };
});

/** Whether this run changes a cluster. A preview does not, and neither does a unit test with Pulumi's mocks. */
export function isRealUpdate(): boolean {
  if (runtime.isDryRun() || runtime.getEngine() === undefined) return false;
  // The run's start is noted before its first object is created.
  runState();
  return true;
}

/** The HTTP client needs Node 22.19, but Pulumi programs also run on earlier releases. */
export function canReadCluster(nodeVersion: string = process.versions.node): boolean {
  const [major = 0, minor = 0] = nodeVersion.split('.').map(Number);
  return major > 22 || (major === 22 && minor >= 19);
}

/** Resolves when a call to the agent would work. Rejects if it is broken or takes too long. */
export async function serving(agent: RegisteredAgent, options: ServingOptions): Promise<void> {
  const { owner, timeoutsMs, hasKeycloak, secrets } = options;
  const [own, ofWorkload] = await Promise.all([valueOf(agent.runtime.metadata), valueOf(agent.workload?.metadata)]);
  const written = writtenOf(own);
  // The provider only renders YAML, or `--target` has skipped the object.
  if (written === undefined || (agent.workload !== undefined && ofWorkload?.uid === undefined)) return;
  const { namespace = 'default', name = '', creationTimestamp = '' } = own ?? {};
  const { failing, beganMs } = runState();
  const isNew = Date.parse(creationTimestamp) >= beganMs - 5_000;
  const shown = (line: string) => secrets.reduce((text, secret) => text.replaceAll(secret, '[secret]'), line);
  // The HTTP client is large, and previews do not need it.
  const { waitUntilServing } = await import('./wait.ts');
  const result = await waitUntilServing(
    { namespace, name, runtime: written, workload: writtenOf(ofWorkload), hasKeycloak },
    {
      cluster: await clusterOf(agent.runtime),
      timeoutMs: isNew ? timeoutsMs.create : timeoutsMs.update,
      signal: failing.signal,
      report: (line) => void log.info(shown(line), owner, undefined, true),
    },
  );
  if ('failure' in result) {
    failing.abort(updateFailure(shown(result.failure)));
    throw failing.signal.reason;
  }
  for (const line of result.warnings) await log.warn(shown(line), owner);
}

function writtenOf(metadata: ObjectMeta | undefined): Written | undefined {
  return metadata?.uid === undefined ? undefined : { uid: metadata.uid, generation: metadata.generation };
}

/** The value of an output during an update, in which every value becomes known. */
export function valueOf<T>(value: Output<T> | undefined): Promise<T | undefined> {
  return new Promise((resolve) => (value === undefined ? resolve(undefined) : void value.apply(resolve)));
}

/** A provider has its settings as outputs. The default provider takes them from the stack's configuration. */
function clusterOf(resource: Resource): Promise<ProviderCluster> {
  const provider = resource.getProvider('kubernetes:core/v1:ConfigMap') as Record<string, unknown> | undefined;
  const config = runtime.allConfig();
  const settings = ['kubeconfig', 'context', 'cluster'].map((key) => {
    const value = provider === undefined ? config[`kubernetes:${key}`] : provider[key];
    return [key, Output.isInstance(value) ? value.apply(textOf) : textOf(value)];
  });
  return valueOf(output(Object.fromEntries(settings))) as Promise<ProviderCluster>;
}

/** A kubeconfig may also be given as an object. */
function textOf(value: unknown): string | undefined {
  if (value === undefined || value === null || value === '') return undefined;
  return typeof value === 'string' ? value : JSON.stringify(value);
}
