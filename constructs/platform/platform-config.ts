/** Writes the platform's configuration and feature gates to the two ConfigMaps that the operator watches. */

import { Construct } from 'constructs';
import { configMaps } from '../../runtime/api/names.ts';
import type { LayerSource } from '../../runtime/config/layers.ts';
import type { FeatureGates } from '../../runtime/config/schema/feature-gates.ts';
import type { PartialConfig } from '../../runtime/config/schema/platform.ts';
import { configText, gatesText } from '../props/config-text.ts';
import { platformObject } from './platform-objects.ts';

export interface PlatformConfigMapsProps {
  /** The operator's namespace. */
  readonly namespace: string;
  /**
   * Values that differ from the compiled defaults. If this is absent, no ConfigMap is created, so another tool can
   * manage it.
   */
  readonly config?: PartialConfig | undefined;
  /** Gates that differ from their defaults. If this is absent, no ConfigMap is created. */
  readonly featureGates?: Partial<FeatureGates> | undefined;
}

const component = 'configuration';

/**
 * Synthesis fails on a value that the operator would reject. Only explicit values are written. An explicit value
 * affects the configuration hash even if it equals its default.
 */
export class PlatformConfigMaps extends Construct {
  constructor(scope: Construct, id: string, props: PlatformConfigMapsProps) {
    super(scope, id);
    const { namespace, config, featureGates } = props;
    const add = (id: 'platform' | 'gates', textOf: (source: LayerSource) => string): void => {
      const { name, key } = configMaps[id];
      const data = { [key]: textOf({ layer: 'platform', where: `ConfigMap ${namespace}/${name}, key ${key}` }) };
      platformObject(this, id, { apiVersion: 'v1', kind: 'ConfigMap', name, namespace, component, content: { data } });
    };
    if (config !== undefined) add('platform', (source) => configText(this, config, source));
    if (featureGates !== undefined) add('gates', (source) => gatesText(this, featureGates, source));
  }
}
