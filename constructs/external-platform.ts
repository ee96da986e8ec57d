/** The `ExternalPlatform` construct, which tells an app's workloads the settings of a platform that is installed elsewhere. */

import { Construct } from 'constructs';
import { Type } from 'typebox';
import { violationsOf } from '../runtime/config/check.ts';
import { FeatureGates } from '../runtime/config/schema/feature-gates.ts';
import { type PartialConfig, PlatformConfig } from '../runtime/config/schema/platform.ts';
import { declarePlatform } from './app-settings.ts';
import type { NamespaceConfig } from './namespace-defaults.ts';
import { below, defined, propViolations, refusal } from './props/refusal.ts';

/** Props of `ExternalPlatform`. */
export interface ExternalPlatformProps {
  /**
   * The platform's `config`. Workloads read `authBridge.mode`, `proxy.inboundPort`, `identity.clientAuth`, `spiffe.trustDomain` and `sidecarResources`.
   * @default the platform has the default settings
   */
  readonly config?: PartialConfig | undefined;
  /**
   * The platform's `featureGates`.
   * @default the platform has the default gates
   */
  readonly featureGates?: Partial<FeatureGates> | undefined;
  /**
   * The defaults of namespaces, by the namespace's name, if they are set outside this app.
   * @default none
   */
  readonly namespaceDefaults?: Readonly<Record<string, NamespaceConfig>> | undefined;
}

const Section = Type.Optional(Type.Unsafe<object>({ type: 'object' }));
const Schema = Type.Object({ config: Section, featureGates: Section, namespaceDefaults: Section });

/**
 * States the settings of a platform that another app installs. `Agent` and `Tool` then follow its proxy mode, derive their
 * `clientId` from it, and warn if it would leave them unprotected. It creates no objects. Throws on an unknown or invalid prop.
 */
export class ExternalPlatform extends Construct {
  constructor(scope: Construct, id: string, props: ExternalPlatformProps = {}) {
    super(scope, id);
    const malformed = propViolations(Schema, props);
    if (malformed.length > 0) throw refusal(this, malformed);
    const { config = {}, featureGates = {}, namespaceDefaults = {} } = defined(props) as ExternalPlatformProps;
    const violations = [
      ...below('config', violationsOf(PlatformConfig, config)),
      ...below('featureGates', violationsOf(FeatureGates, featureGates)),
      ...Object.entries(namespaceDefaults).flatMap(([name, values]) =>
        below(`namespaceDefaults.${name}`, violationsOf(PlatformConfig, values)),
      ),
    ];
    if (violations.length > 0) throw refusal(this, violations);
    declarePlatform(this, { config, featureGates, namespaceDefaults, isExternal: true, watches: () => true });
  }
}
