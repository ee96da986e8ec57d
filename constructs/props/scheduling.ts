/**
 * The types, schemas and validation of the props that control on which nodes pods run. The operator and agents share
 * them.
 */

import { type TSchema, Type } from 'typebox';
import { oneOf } from '../../runtime/api/schema.ts';
import { labelKeyPattern, Selector } from '../../runtime/config/schema/network-policy.ts';
import type { Violation } from '../../runtime/config/violation.ts';
import { keyViolations, labelKeys } from './map-keys.ts';
import { LabelMap, LabelValue, NamespaceName } from './prop-schemas.ts';
import { missingViolations } from './refusal.ts';

/** Where pods run. Each prop is the field of a pod's spec with the same name. */
export interface Scheduling {
  /**
   * Labels that a node must have.
   * @default none
   */
  readonly nodeSelector?: Readonly<Record<string, string>>;
  /**
   * Taints of nodes that the pods tolerate.
   * @default none
   */
  readonly tolerations?: readonly Toleration[];
  /**
   * `nodeAffinity`, `podAffinity` and `podAntiAffinity`, as in a pod's spec.
   * @default none
   */
  readonly affinity?: Readonly<Record<string, object>>;
  /**
   * How the pods are spread over zones or nodes, as in a pod's spec. A constraint without `labelSelector` selects the
   * workload's own pods.
   * @default none
   */
  readonly topologySpreadConstraints?: readonly object[];
}

/** A taint that pods tolerate. */
export interface Toleration {
  /**
   * Key of the taint.
   * @default every key, which needs `operator: Exists`
   */
  readonly key?: string;
  /**
   * Whether the taint must have `value`, or only exist.
   * @default 'Equal'
   */
  readonly operator?: 'Equal' | 'Exists';
  /**
   * Value of the taint.
   * @default empty
   */
  readonly value?: string;
  /**
   * Effect of the taint.
   * @default every effect
   */
  readonly effect?: 'NoSchedule' | 'PreferNoSchedule' | 'NoExecute';
  /**
   * How long a pod stays on a node after a `NoExecute` taint appears.
   * @default for ever
   */
  readonly tolerationSeconds?: number;
}

const optional = Type.Optional;
const list = (item: TSchema) => Type.Array(item, { maxItems: 64 });
const count = Type.Integer({ minimum: 1, maximum: 2147483647 });
const weight = Type.Integer({ minimum: 1, maximum: 100 });
const Key = Type.String({
  minLength: 1,
  maxLength: 317,
  pattern: labelKeyPattern,
  description: 'Key of a label or a taint, for example topology.kubernetes.io/zone.',
});

const NodeCondition = Type.Object({
  key: Key,
  operator: oneOf(['In', 'NotIn', 'Exists', 'DoesNotExist', 'Gt', 'Lt']),
  values: optional(Type.Array(Type.String({ maxLength: 253 }))),
});
const NodeTerm = Type.Object({
  matchExpressions: optional(list(NodeCondition)),
  matchFields: optional(list(NodeCondition)),
});
const PodTerm = Type.Object({
  topologyKey: Key,
  labelSelector: optional(Selector),
  matchLabelKeys: optional(list(Key)),
  mismatchLabelKeys: optional(list(Key)),
  namespaces: optional(list(NamespaceName)),
  namespaceSelector: optional(Selector),
});
const affinity = (required: TSchema, preferred: Readonly<Record<string, TSchema>>) =>
  optional(
    Type.Object({
      requiredDuringSchedulingIgnoredDuringExecution: optional(required),
      preferredDuringSchedulingIgnoredDuringExecution: optional(list(Type.Object({ weight, ...preferred }))),
    }),
  );
const inclusion = optional(oneOf(['Honor', 'Ignore']));

/** The schema of a prop, with the prop's own type. */
const prop = <Name extends keyof Scheduling>(_: Name, schema: TSchema) =>
  optional(Type.Unsafe<NonNullable<Scheduling[Name]>>(schema));

export const schedulingSchemas = {
  nodeSelector: optional(LabelMap),
  tolerations: prop(
    'tolerations',
    list(
      Type.Object({
        key: optional(Type.String({ ...Key, minLength: 0, pattern: `^$|${labelKeyPattern}` })),
        operator: optional(oneOf(['Equal', 'Exists'])),
        value: optional(LabelValue),
        effect: optional(oneOf(['NoSchedule', 'PreferNoSchedule', 'NoExecute'])),
        tolerationSeconds: optional(Type.Integer()),
      }),
    ),
  ),
  affinity: prop(
    'affinity',
    Type.Object({
      nodeAffinity: affinity(Type.Object({ nodeSelectorTerms: list(NodeTerm) }), { preference: NodeTerm }),
      podAffinity: affinity(list(PodTerm), { podAffinityTerm: PodTerm }),
      podAntiAffinity: affinity(list(PodTerm), { podAffinityTerm: PodTerm }),
    }),
  ),
  topologySpreadConstraints: prop(
    'topologySpreadConstraints',
    list(
      Type.Object({
        maxSkew: count,
        topologyKey: Key,
        whenUnsatisfiable: oneOf(['DoNotSchedule', 'ScheduleAnyway']),
        labelSelector: optional(Selector),
        matchLabelKeys: optional(list(Key)),
        minDomains: optional(count),
        nodeAffinityPolicy: inclusion,
        nodeTaintsPolicy: inclusion,
      }),
    ),
  ),
} as const satisfies Readonly<Record<keyof Scheduling, TSchema>>;

/** Reports values that the schemas allow but the API server would reject. The props must already match the schemas. */
export function schedulingViolations(props: Scheduling): readonly Violation[] {
  return [
    ...missingViolations(Type.Object(schedulingSchemas), props),
    ...keyViolations('nodeSelector', props.nodeSelector, labelKeys),
    ...(props.tolerations ?? []).flatMap((each, index) => tolerationViolations(each, `tolerations[${index}]`)),
  ];
}

function tolerationViolations({ key, operator, value, effect, tolerationSeconds }: Toleration, at: string) {
  const exists = operator === 'Exists';
  const rows = [
    [!key && !exists, 'key', 'is missing; name the taint, or write operator: Exists to tolerate every taint'],
    [Boolean(value) && exists, 'value', 'is not compared by operator Exists; leave it out, or write operator: Equal'],
    [tolerationSeconds !== undefined && effect !== 'NoExecute', 'tolerationSeconds', 'needs effect: NoExecute'],
  ] as const;
  return rows.filter(([isWrong]) => isWrong).map(([, field, message]) => ({ path: `${at}.${field}`, message }));
}

/**
 * Returns the scheduling fields of a pod spec. A spread constraint without a selector would match no pods, so it gets
 * `matchLabels`.
 */
export function schedulingSpec(props: Scheduling, matchLabels: Readonly<Record<string, string>>) {
  const { nodeSelector, tolerations, affinity, topologySpreadConstraints: spread } = props;
  const topologySpreadConstraints = spread?.map((each: { readonly labelSelector?: object }) => ({
    ...each,
    labelSelector: each.labelSelector ?? { matchLabels },
  }));
  return { nodeSelector, tolerations, affinity, topologySpreadConstraints };
}
