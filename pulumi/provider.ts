/** Gives the components a Kubernetes provider with the options that they need, if the program passes none. */

import { type ComponentResourceOptions, mergeOptions, ProviderResource, runtime, secret } from '@pulumi/pulumi';
import { perRun } from '../stacks/per-run.ts';
import { providerOptions } from '../stacks/provider-options.ts';

/** The type to pass to `getProvider` to get a resource's Kubernetes provider. Any type of that package would do. */
export const kubernetesType = 'kubernetes:core/v1:ConfigMap';
const prefix = 'kubernetes:';

/**
 * A Kubernetes provider with our options. Like Pulumi's default provider, it also reads the stack's `kubernetes:…`
 * configuration.
 */
class ConfiguredProvider extends ProviderResource {
  constructor(version: string | undefined) {
    const own = Object.entries(providerOptions).map(([key, value]) => [key, String(value)]);
    const configured = Object.entries(runtime.allConfig())
      .filter(([key]) => key.startsWith(prefix))
      .map(([key, value]) => [key.slice(prefix.length), key === `${prefix}kubeconfig` ? secret(value) : value]);
    const name = version === undefined ? 'rossoctl' : `rossoctl-${version}`;
    super('kubernetes', name, Object.fromEntries([...own, ...configured]), version === undefined ? {} : { version });
  }
}

/** All components share one provider per version, because each provider runs as a separate process. */
const byVersion = perRun(() => new Map<string | undefined, ProviderResource>());

/**
 * Adds a Kubernetes provider to `opts` if they have none. It uses `inherited` if that is set, and otherwise the shared
 * provider.
 */
export function withProvider(
  opts: ComponentResourceOptions,
  inherited: ProviderResource | undefined,
  version: string | undefined,
): ComponentResourceOptions {
  if (hasProvider(opts)) return opts;
  const provider = inherited ?? (areDefaultsDisabled() ? undefined : configuredProvider(version));
  return provider === undefined ? opts : mergeOptions(opts, { providers: [provider] });
}

function hasProvider({ provider, providers = [], parent }: ComponentResourceOptions): boolean {
  const given = [provider, ...Object.values(providers)] as readonly ({ getPackage(): string } | undefined)[];
  return given.some((each) => each?.getPackage() === 'kubernetes') || parent?.getProvider(kubernetesType) !== undefined;
}

function configuredProvider(version: string | undefined): ProviderResource {
  const provider = byVersion().get(version) ?? new ConfiguredProvider(version);
  byVersion().set(version, provider);
  return provider;
}

/**
 * Returns true if the stack disables default providers. A missing provider must then cause an error, instead of a
 * deployment to the current kubeconfig context.
 */
function areDefaultsDisabled(): boolean {
  const disabled = JSON.parse(runtime.allConfig()['pulumi:disable-default-providers'] ?? '[]') as readonly string[];
  return disabled.includes('kubernetes') || disabled.includes('*');
}
