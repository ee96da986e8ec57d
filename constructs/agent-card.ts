/**
 * The `AgentCard` construct. It creates an AgentCard resource for a workload and validates it at synthesis, before it
 * reaches a cluster.
 */

import { Construct } from 'constructs';
import { type AgentCardSpec, KubeAgentCard } from '../imports/agent.rossoctl.dev.ts';
import { AgentCardSpec as specSchema } from '../runtime/api/agent-card.ts';
import { generatedCardName } from '../runtime/api/names.ts';
import { syncPeriodProblem } from '../runtime/api/sync-period.ts';
import type { TargetRef } from '../runtime/api/target-ref.ts';
import type { Violation } from '../runtime/config/violation.ts';
import { AgentRuntime } from './agent-runtime.ts';
import { refuseCollisions } from './collisions.ts';
import { offerToPlatform } from './platform/carried-resources.ts';
import type { ReadonlyDeep } from './props/readonly-deep.ts';
import { defined, refuse } from './props/refusal.ts';
import { targetedSchema, targetedViolations } from './props/targeted-props.ts';
import { sameTarget, subjectOf } from './same-target.ts';
import { namespaceFor, objectOf, protocolProblem, validateTarget, type WorkloadTarget } from './workload-target.ts';

/** The spec of an AgentCard without its target. */
export type AgentCardOverrides = Omit<ReadonlyDeep<AgentCardSpec>, 'targetRef'>;

/** Props of `AgentCard`: the resource's own spec, with the workload instead of a reference. */
export interface AgentCardProps extends AgentCardOverrides {
  /**
   * The workload: a cdk8s-plus workload, an `ApiObject`, or `{ apiVersion, kind, name }`. It must have a protocol label
   * and be enrolled as an agent.
   */
  readonly target: WorkloadTarget;
  /**
   * Name of the resource.
   * @default the name of the generated card, which this card then replaces: `weather-deployment-card`
   */
  readonly name?: string;
  /**
   * Namespace of the resource. It must be the target's namespace.
   * @default the target's namespace, else the chart's
   */
  readonly namespace?: string;
}

/**
 * An `AgentCard`. The operator generates one for each agent with a protocol label. Declare your own to change its
 * settings, such as the sync period or the accepted signer.
 *
 * Throws on a missing, unknown or invalid prop. Synthesis fails if the target has an unsupported kind, is enrolled as a
 * tool, has no protocol label, already has an AgentCard in the app, or is in another namespace.
 */
export class AgentCard extends Construct {
  /** Name of the resource. */
  readonly name: string;
  /** Namespace of the resource. If undefined, it is chosen when the manifest is applied. */
  readonly namespace: string | undefined;
  /** Group, kind and name of the workload. */
  readonly targetRef: TargetRef;
  /** The underlying resource, for changes that no prop covers. */
  readonly apiObject: KubeAgentCard;

  constructor(scope: Construct, id: string, props: AgentCardProps) {
    super(scope, id);
    refuse(this, agentCardViolations(props));
    refuseCollisions(this);
    const { target, name, namespace, ...overrides } = props;
    this.name = name ?? generatedCardName(target.kind, target.name);
    this.targetRef = { apiVersion: target.apiVersion, kind: target.kind, name: target.name };
    this.apiObject = new KubeAgentCard(this, 'Resource', {
      metadata: { name: this.name, namespace: namespaceFor(this, target, namespace) },
      spec: { targetRef: this.targetRef, ...(defined(overrides) as object) },
    });
    this.namespace = this.apiObject.metadata.namespace;
    offerToPlatform(this.apiObject, objectOf(target));
    validateTarget(this, this.apiObject, target);
    this.node.addValidation({ validate: () => [...this.#toolProblem(), ...protocolProblem(target)] });
  }

  /** Reports a target that is enrolled as a tool, because only agents have cards. */
  #toolProblem(): readonly string[] {
    const [runtime] = sameTarget(this, subjectOf('AgentRuntime', this.namespace, this.targetRef));
    if (!(runtime instanceof AgentRuntime) || runtime.type !== 'tool') return [];
    const { kind, name } = this.targetRef;
    return [
      `${kind} ${name} is enrolled as a tool at ${runtime.node.path}, and only agents have cards: remove the AgentCard, or enrol it as an agent`,
    ];
  }
}

const Schema = targetedSchema(specSchema);

/** Accepts any value, because not every caller is type-checked. */
function agentCardViolations(props: unknown): readonly Violation[] {
  const found = targetedViolations(Schema, props);
  if (found.length > 0) return found;
  const message = syncPeriodProblem((props as { readonly syncPeriod?: string }).syncPeriod);
  return message === undefined ? [] : [{ path: 'syncPeriod', message }];
}
