/**
 * The `AgentNamespace` construct. It creates a Namespace for agents, and optionally its configuration defaults and the
 * ServiceAccount with which a team opens the fleet page.
 */

import { ApiObject } from 'cdk8s';
import { Construct } from 'constructs';
import { Type } from 'typebox';
import { labels } from '../runtime/api/names.ts';
import { refuseCollisions } from './collisions.ts';
import { type NamespaceConfig, NamespaceDefaults } from './namespace-defaults.ts';
import { teamViewer } from './platform/fleet.ts';
import { clusterScoped } from './platform/platform-objects.ts';
import { agentNamespaceViolations } from './platform/watched-namespaces.ts';
import { NamespaceName } from './props/prop-schemas.ts';
import { propViolations, refuse } from './props/refusal.ts';

/** Props of `AgentNamespace`. */
export interface AgentNamespaceProps {
  /** Name of the namespace. Kubernetes' system namespaces are not allowed. */
  readonly name: string;
  /**
   * Whether to create the Namespace object. Set to false if it is managed elsewhere.
   * @default true
   */
  readonly create?: boolean;
  /**
   * Configuration defaults for the agents in the namespace.
   * @default none: the platform's configuration applies
   */
  readonly defaults?: NamespaceConfig | undefined;
  /**
   * Whether to create the ServiceAccount `rossoctl-fleet-viewer` and its Roles, which let a team see this namespace on
   * the fleet page.
   * @default the value of `create`
   */
  readonly fleetViewer?: boolean | undefined;
}

const Schema = Type.Object({
  name: NamespaceName,
  create: Type.Optional(Type.Boolean()),
  defaults: Type.Optional(Type.Unsafe<NamespaceConfig>({ type: 'object' })),
  fleetViewer: Type.Optional(Type.Boolean()),
});

/**
 * A namespace in which agents run. It always carries `rossoctl-enabled: "true"`, which matters only to an install with
 * `requireNamespaceLabel`.
 */
export class AgentNamespace extends Construct {
  /** Name of the namespace. */
  readonly name: string;

  constructor(scope: Construct, id: string, props: AgentNamespaceProps) {
    super(scope, id);
    refuse(this, propViolations(Schema, props));
    refuse(this, agentNamespaceViolations(props.name, undefined, 'name'));
    refuseCollisions(this);
    this.name = props.name;
    if (props.create ?? true) {
      const namespace = new ApiObject(this, 'namespace', {
        apiVersion: 'v1',
        kind: 'Namespace',
        metadata: { name: props.name, labels: { [labels.enabled]: 'true' } },
      });
      clusterScoped(namespace);
    }
    if (props.fleetViewer ?? props.create ?? true) teamViewer(this, props.name);
    if (props.defaults !== undefined) {
      new NamespaceDefaults(this, 'defaults', { namespace: props.name, config: props.defaults });
    }
  }
}
