/**
 * The `AgentRuntime` construct. It creates the resource that enrols a workload and validates it at synthesis, before it
 * reaches a cluster.
 */

import { Construct } from 'constructs';
import { Type } from 'typebox';
import { type AgentRuntimeSpec, KubeAgentRuntime } from '../imports/agent.rossoctl.dev.ts';
import { AgentRuntimeSpec as specSchema } from '../runtime/api/agent-runtime.ts';
import type { TargetRef } from '../runtime/api/target-ref.ts';
import { shown } from '../runtime/config/problem.ts';
import { resourceProblems } from '../runtime/config/sidecar-resources.ts';
import type { Violation } from '../runtime/config/violation.ts';
import { appSettings } from './app-settings.ts';
import { refuseCollisions } from './collisions.ts';
import { putFirst } from './object-order.ts';
import { offerToPlatform } from './platform/carried-resources.ts';
import { NamespaceName, ObjectName } from './props/prop-schemas.ts';
import type { ReadonlyDeep } from './props/readonly-deep.ts';
import { defined, propViolations, refuse, sentence } from './props/refusal.ts';
import { targetedSchema, targetedViolations } from './props/targeted-props.ts';
import { protectionWarnings } from './protection-warnings.ts';
import { addSchedulingGate } from './scheduling-gate.ts';
import { addWarnings } from './warnings.ts';
import { namespaceFor, objectOf, validateTarget, type WorkloadTarget } from './workload-target.ts';

/** A reference to an AgentRuntime, defined in this app or elsewhere. */
export interface IAgentRuntime {
  /** Name of the resource. */
  readonly name: string;
  /** Namespace of the resource. If undefined, it is chosen when the manifest is applied. */
  readonly namespace: string | undefined;
}

/** Configuration overrides for one workload. Omitted fields are inherited from the namespace and the platform. */
export type AgentRuntimeOverrides = Omit<ReadonlyDeep<AgentRuntimeSpec>, 'type' | 'targetRef'>;

/** Props of `AgentRuntime`: the resource's own spec, with the workload instead of a reference. */
export interface AgentRuntimeProps extends AgentRuntimeOverrides {
  /** The workload: a cdk8s-plus workload, an `ApiObject`, or `{ apiVersion, kind, name }`. */
  readonly target: WorkloadTarget;
  /** Whether the workload is an agent or a tool. Tools get sidecars only if the feature gate `injectTools` is on. */
  readonly type: 'agent' | 'tool';
  /**
   * Name of the resource.
   * @default the target's name
   */
  readonly name?: string;
  /**
   * Namespace of the resource. It must be the target's namespace.
   * @default the target's namespace, else the chart's
   */
  readonly namespace?: string;
  /**
   * Adds the scheduling gate `rossoctl.io/protection` to the target's pod template if the target is in this app, so
   * that no pod starts before the platform has decided which sidecars it needs. Set it to false if the operator is
   * older than this package, because that operator may never remove the gate.
   * @default true
   */
  readonly schedulingGate?: boolean;
}

/**
 * An `AgentRuntime`, which enrols a workload. Within one chart it is emitted before the workload, so that the first pod
 * already gets its sidecars, unless you make it depend on the workload.
 *
 * Throws on a missing, unknown or invalid prop. Synthesis fails if the target has an unsupported kind, already has an
 * AgentRuntime in the app, is in another namespace, or sets a label or annotation that is reserved for the operator.
 */
export class AgentRuntime extends Construct implements IAgentRuntime {
  /** References an AgentRuntime that is defined outside this app. Throws on an invalid name. */
  static fromName(
    scope: Construct,
    id: string,
    name: string,
    options: { readonly namespace?: string } = {},
  ): IAgentRuntime {
    return new ReferencedAgentRuntime(scope, id, { name, namespace: options.namespace });
  }

  /** Name of the resource. */
  readonly name: string;
  /** Namespace of the resource. If undefined, it is chosen when the manifest is applied. */
  readonly namespace: string | undefined;
  /** Group, kind and name of the workload. */
  readonly targetRef: TargetRef;
  /** Whether the workload is enrolled as an agent or as a tool. */
  readonly type: AgentRuntimeProps['type'];
  /** The underlying resource, for changes that no prop covers. */
  readonly apiObject: KubeAgentRuntime;

  constructor(scope: Construct, id: string, props: AgentRuntimeProps) {
    super(scope, id);
    refuse(this, [...targetedViolations(Schema, props), ...repeatedSkills(props)]);
    refuseCollisions(this);
    const { target, type, name, namespace, schedulingGate = true, ...overrides } = props;
    const workload = objectOf(target);
    this.name = name ?? target.name;
    this.type = type;
    this.targetRef = { apiVersion: target.apiVersion, kind: target.kind, name: target.name };
    this.apiObject = new KubeAgentRuntime(this, 'Resource', {
      metadata: { name: this.name, namespace: namespaceFor(this, target, namespace) },
      spec: { type, targetRef: this.targetRef, ...(defined(overrides) as object) },
    });
    this.namespace = this.apiObject.metadata.namespace;
    if (workload !== undefined) putFirst(this.apiObject, workload);
    if (workload !== undefined && schedulingGate) addSchedulingGate(workload);
    offerToPlatform(this.apiObject, workload);
    validateTarget(this, this.apiObject, target);
    const { sidecarResources } = props;
    if (sidecarResources !== undefined) {
      const bounds = () => appSettings(this, this.namespace, {}).sidecarBounds;
      this.node.addValidation({ validate: () => resourceProblems(sidecarResources, bounds()).map(sentence) });
    }
    addWarnings(this, (pass) => protectionWarnings(this, workload, pass));
  }
}

class ReferencedAgentRuntime extends Construct implements IAgentRuntime {
  readonly name: string;
  readonly namespace: string | undefined;

  constructor(scope: Construct, id: string, reference: IAgentRuntime) {
    super(scope, id);
    refuse(this, propViolations(Reference, reference));
    this.name = reference.name;
    this.namespace = reference.namespace;
  }
}

const Schema = targetedSchema({
  properties: { ...specSchema.properties, schedulingGate: Type.Optional(Type.Boolean()) },
});

const Reference = Type.Object({ name: ObjectName, namespace: Type.Optional(NamespaceName) });

/** Reports duplicate skills. The API server would reject them, because the CRD declares `skills` as a set. */
function repeatedSkills(props: unknown): readonly Violation[] {
  const { skills } = (props ?? {}) as Readonly<Record<string, unknown>>;
  if (!Array.isArray(skills)) return [];
  return skills.flatMap((skill, index) =>
    skills.indexOf(skill) === index
      ? []
      : [{ path: `skills[${index}]`, message: `${shown(skill)} is listed twice; remove one` }],
  );
}
