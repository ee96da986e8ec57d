/**
 * Defines the options that `KubernetesApp` needs on the Kubernetes provider, and warns if `upsertExistingObjects` is
 * off.
 */

import { Config, log, Output, type ProviderResource, type Resource } from '@pulumi/pulumi';

/** Options for a provider of your own: `new Provider('cluster', { ...providerOptions, context })`. */
export const providerOptions = {
  enableServerSideApply: true,
  // Without this, provider 4.29 and later fails on existing objects, and ignores the stack's field manager for new
  // ones.
  upsertExistingObjects: true,
  // Otherwise Pulumi replaces a changed ConfigMap, and the operator briefly sees none.
  enableConfigMapMutable: true,
  enableSecretMutable: true,
} as const;

const isOn = (value: unknown) => value === true || value === 'true';

/** Only warns, because an install on an empty cluster works without the option. */
export function warnWithoutUpsert(app: Resource, providerVersion: string | undefined): void {
  const [major = Infinity, minor = 0] = providerVersion?.split('.').map(Number) ?? [];
  if (major < 4 || (major === 4 && minor < 29)) return;
  const warn = (remedy: string) =>
    log.warn(
      `the Kubernetes provider has no upsertExistingObjects, so version 4.29 and later fails with "already exists" on any existing object, even with adopt or after an interrupted run; ${remedy}`,
      app,
    );
  const provider: (ProviderResource & { readonly upsertExistingObjects?: unknown }) | undefined =
    app.getProvider('kubernetes:core/v1:ConfigMap');
  if (provider === undefined) {
    const set = new Config('kubernetes').get('upsertExistingObjects');
    if (isOn(set ?? process.env['PULUMI_K8S_UPSERT_EXISTING_OBJECTS'])) return;
    void warn('run pulumi config set kubernetes:upsertExistingObjects true');
  } else if (Output.isInstance(provider.upsertExistingObjects)) {
    // The SDK exposes each provider option that it knows as an output.
    provider.upsertExistingObjects.apply((value) =>
      isOn(value) ? undefined : warn('give it providerOptions of rossoctl/stacks/kubernetes-app'),
    );
  }
}
