/**
 * The `NamespaceDefaults` construct. It creates a ConfigMap that overrides the platform's configuration for every agent
 * in one namespace.
 */

import { ApiObject, Chart } from 'cdk8s';
import { Construct, type IConstruct } from 'constructs';
import { Type } from 'typebox';
import { configMaps, labels } from '../runtime/api/names.ts';
import type { PartialConfig } from '../runtime/config/schema/platform.ts';
import { chosenNamespaceViolations } from './chosen-namespace.ts';
import { refuseCollisions } from './collisions.ts';
import { configText } from './props/config-text.ts';
import { NamespaceName, ObjectName } from './props/prop-schemas.ts';
import { propViolations, refuse } from './props/refusal.ts';
import { registerSubject, sameTarget, subjectOf } from './same-target.ts';

/** The settings that a namespace may override. Only the platform sets images, proxy settings, the rollout pace and the bounds of sidecars' resources. */
export type NamespaceConfig = Omit<PartialConfig, 'images' | 'proxy' | 'rollout' | 'sidecarResources'>;

/** Props of `NamespaceDefaults`. */
export interface NamespaceDefaultsProps {
  /**
   * The namespace that the defaults apply to. This construct does not create it.
   * @default the chart's namespace
   */
  readonly namespace?: string;
  /** Values that differ from the platform's. */
  readonly config: NamespaceConfig;
  /**
   * Name of the ConfigMap. The operator finds it by its label, so any name works.
   * @default 'rossoctl-defaults'
   */
  readonly name?: string;
}

const Schema = Type.Object({
  namespace: NamespaceName,
  name: Type.Optional(ObjectName),
  config: Type.Unsafe<NamespaceConfig>({ type: 'object' }),
});

const noNamespace = {
  path: 'namespace',
  message: "is missing; set it, or give the chart one: new Chart(app, 'team1', { namespace: 'team1' })",
};

/**
 * Overrides the platform's configuration for one namespace, as a ConfigMap labelled `rossoctl.io/defaults: "true"`.
 * Synthesis fails on an unknown key, on a key that only the platform may set, and on a second `NamespaceDefaults` for
 * the same namespace (the operator would use the first by name and warn).
 */
export class NamespaceDefaults extends Construct {
  /** The namespace that the defaults apply to. */
  readonly namespace: string;
  /** The configuration as it was passed in. */
  readonly config: NamespaceConfig;
  /** Name of the ConfigMap. */
  readonly name: string;

  constructor(scope: Construct, id: string, props: NamespaceDefaultsProps) {
    super(scope, id);
    const { namespace: asked, ...rest } = { ...props };
    const chart = this.node.scopes.findLast((each) => Chart.isChart(each));
    const namespace = asked ?? chart?.namespace;
    if (chart !== undefined && namespace === undefined) refuse(this, [noNamespace]);
    const complete = { ...rest, namespace: namespace ?? '' };
    refuse(this, propViolations(Schema, complete));
    refuse(this, chosenNamespaceViolations(this, asked));
    refuseCollisions(this);
    this.namespace = complete.namespace;
    this.config = props.config;
    this.name = props.name ?? 'rossoctl-defaults';
    const { key } = configMaps.namespaceDefaults;
    const where = `ConfigMap ${this.namespace}/${this.name}, key ${key}`;
    new ApiObject(this, 'config', {
      apiVersion: 'v1',
      kind: 'ConfigMap',
      metadata: { name: this.name, namespace: this.namespace, labels: { [labels.defaults]: 'true' } },
      data: { [key]: configText(this, props.config, { layer: 'namespace', where }) },
    });
    const subject = subjectOf('NamespaceDefaults', this.namespace);
    registerSubject(this, subject);
    const duplicate = ({ node }: IConstruct) =>
      `namespace ${this.namespace} already has defaults at ${node.path}: merge the two into one NamespaceDefaults`;
    this.node.addValidation({ validate: () => sameTarget(this, subject).slice(0, 1).map(duplicate) });
  }
}
