/**
 * Works out at synthesis which settings apply to a workload, from the platform and the namespace defaults that the app
 * declares.
 */

import type { IConstruct } from 'constructs';
import { type FeatureGates, gateDefaults } from '../runtime/config/schema/feature-gates.ts';
import { compiledDefaults, type PartialConfig, type PlatformConfig } from '../runtime/config/schema/platform.ts';
import { member } from '../runtime/encoding/json.ts';
import type { NamespaceDefaults } from './namespace-defaults.ts';
import { defined } from './props/refusal.ts';
import { registerSubject, sameTarget, subjectOf } from './same-target.ts';

/** The settings that an `AgentPlatform` or `ExternalPlatform` shares with the workloads in its app. */
export interface PlatformDeclaration {
  readonly config?: PartialConfig | undefined;
  readonly featureGates?: Partial<FeatureGates> | undefined;
  /** The defaults of namespaces that are set outside this app. */
  readonly namespaceDefaults?: Readonly<Record<string, PartialConfig>> | undefined;
  readonly requireNamespaceLabel?: boolean | undefined;
  /** True if the platform is installed by another app. `config` may then be incomplete. */
  readonly isExternal?: boolean;
  watches(namespace: string): boolean;
}

const declarations = new WeakMap<IConstruct, PlatformDeclaration>();
const platformSubject = subjectOf('platform', undefined);

/** Makes a platform's settings known to the workloads of its app, whether they are created before or after it. */
export function declarePlatform(platform: IConstruct, declaration: PlatformDeclaration): void {
  declarations.set(platform, declaration);
  registerSubject(platform, platformSubject);
}

/** The settings on which the objects of a workload depend. */
export interface AppSettings {
  /** Undefined if the app has no platform for the namespace. */
  readonly gates: FeatureGates | undefined;
  readonly requiresNamespaceLabel: boolean;
  readonly mode: PlatformConfig['authBridge']['mode'];
  readonly inboundPort: number;
  readonly clientAuth: PlatformConfig['identity']['clientAuth'];
  readonly trustDomain: string;
  /** The allowed range of the sidecars' resources. Undefined if the app does not declare it. */
  readonly sidecarBounds: PlatformConfig['sidecarResources'] | undefined;
}

/**
 * Returns the settings in effect in a namespace, based on the constructs that the app has so far. `own` holds the
 * workload's overrides. None of the layers has been validated yet, so they may have any shape.
 */
export function appSettings(scope: IConstruct, namespace: string | undefined, own: unknown): AppSettings {
  const platform = sameTarget(scope, platformSubject)
    .map((each) => declarations.get(each))
    .find((each) => each?.watches(namespace ?? ''));
  const [defaults] = sameTarget(scope, subjectOf('NamespaceDefaults', namespace)) as readonly NamespaceDefaults[];
  const inNamespace = defaults?.config ?? member(platform?.namespaceDefaults, namespace ?? '');
  const layers = [own, inNamespace, platform?.config, compiledDefaults];
  const setting = (...path: readonly string[]) =>
    layers.map((layer) => member(layer, ...path)).find((value) => value !== undefined);
  const bound = (side: string) => ({
    cpu: setting('sidecarResources', side, 'cpu') as string,
    memory: setting('sidecarResources', side, 'memory') as string,
  });
  const knowsBounds =
    platform !== undefined && (platform.isExternal !== true || platform.config?.sidecarResources !== undefined);
  return {
    sidecarBounds: knowsBounds ? { min: bound('min'), max: bound('max') } : undefined,
    gates: platform && { ...gateDefaults, ...(defined(platform.featureGates) as Partial<FeatureGates>) },
    requiresNamespaceLabel: platform?.requireNamespaceLabel === true,
    mode: setting('authBridge', 'mode') as AppSettings['mode'],
    inboundPort: setting('proxy', 'inboundPort') as number,
    clientAuth: setting('identity', 'clientAuth') as AppSettings['clientAuth'],
    trustDomain: setting('spiffe', 'trustDomain') as string,
  };
}
