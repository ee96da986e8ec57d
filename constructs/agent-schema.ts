/** Validates the props of `Agent` and `Tool`, with a schema and with rules that a schema cannot express. */

import { type TSchema, Type } from 'typebox';
import { oneOf } from '../runtime/api/schema.ts';
import { violationsOf } from '../runtime/config/check.ts';
import { shown } from '../runtime/config/problem.ts';
import { compiledDefaults, Image } from '../runtime/config/schema/platform.ts';
import type { Violation } from '../runtime/config/violation.ts';
import { isObject } from '../runtime/encoding/json.ts';
import { Env, PodTemplate, podViolations, Volumes } from './agent-pod-schema.ts';
import type { AgentProps } from './agent-props.ts';
import { agentSelector, defaultDrainSeconds, type NamedAgentProps } from './agent-workload.ts';
import { keyViolations, labelKeys, variableNames } from './props/map-keys.ts';
import { ImagePullPolicy, LabelMap, NamespaceName, ObjectName, ServiceName, unsetImage } from './props/prop-schemas.ts';
import { propViolations } from './props/refusal.ts';
import { Resources, resourceViolations } from './props/resource-quantities.ts';
import { schedulingSchemas, schedulingViolations } from './props/scheduling.ts';

const optional = Type.Optional;
const Words = Type.Array(Type.String({ maxLength: 65536 }), { maxItems: 1024 });

export const AgentPropsSchema = Type.Object({
  name: ServiceName,
  image: Image,
  namespace: optional(NamespaceName),
  imagePullPolicy: optional(ImagePullPolicy),
  imagePullSecrets: optional(Type.Array(ObjectName, { maxItems: 16 })),
  port: optional(Type.Integer({ minimum: 1, maximum: 65535 })),
  targetPort: optional(Type.Integer({ minimum: 1, maximum: 65535 })),
  kind: optional(oneOf(['Deployment', 'StatefulSet'])),
  replicas: optional(Type.Integer({ minimum: 0, maximum: 10000 })),
  protocols: optional(
    Type.Array(
      Type.String({
        minLength: 1,
        maxLength: 63,
        pattern: '^[A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?$',
        description: 'Name of a protocol, of letters, digits, dashes, dots and underscores, for example a2a.',
      }),
      { maxItems: 16 },
    ),
  ),
  command: optional(Words),
  args: optional(Words),
  env: optional(Env),
  envFromSecrets: optional(Type.Array(ObjectName, { maxItems: 64 })),
  envFromConfigMaps: optional(Type.Array(ObjectName, { maxItems: 64 })),
  enableServiceLinks: optional(Type.Boolean()),
  volumes: optional(Volumes),
  resources: optional(Resources),
  healthPath: optional(
    Type.String({
      minLength: 1,
      maxLength: 1024,
      pattern: '^/\\S*$',
      description: 'Path of a URL, beginning with a slash and without blanks, for example /healthz.',
    }),
  ),
  drainSeconds: optional(Type.Integer({ minimum: defaultDrainSeconds, maximum: 86400 })),
  user: optional(Type.Integer({ minimum: 0, maximum: 2147483647 })),
  writableRoot: optional(Type.Boolean()),
  serviceAccountName: optional(ObjectName),
  labels: optional(LabelMap),
  priorityClassName: optional(ObjectName),
  ...schedulingSchemas,
  podTemplate: optional(PodTemplate),
  schedulingGate: optional(Type.Boolean()),
  /** The `AgentRuntime` construct validates the contents. */
  runtime: optional(Type.Unsafe<unknown>({ type: 'object' })),
  /** The `AgentCard` construct validates the contents if this is an object. */
  card: optional(Type.Unsafe<unknown>({})),
} as const satisfies Readonly<Record<keyof AgentProps, TSchema>>);

/**
 * The maximum length of a StatefulSet's name. Its pods get a label whose value is the name plus an 11-character suffix,
 * and a label value has at most 63 characters.
 */
const maxStatefulSetNameLength = 52;

export interface AgentContext {
  readonly type: 'agent' | 'tool';
  /** False if the name defaults to the construct's id. */
  readonly hasOwnName: boolean;
}

export function agentViolations(props: NamedAgentProps, { type, hasOwnName }: AgentContext): readonly Violation[] {
  const found = propViolations(AgentPropsSchema, props).map((violation) =>
    violation.path !== 'name' || hasOwnName
      ? violation
      : { ...violation, message: `the construct's id ${violation.message}; set name, or change the id` },
  );
  if (found.length > 0) return found;
  return [
    ...agentNameViolations(props),
    ...unsetImage(props.image),
    ...userViolations(props),
    ...labelViolations(props),
    ...keyViolations('labels', props.labels, labelKeys),
    ...keyViolations('env', props.env, variableNames),
    ...resourceViolations(props.resources),
    ...schedulingViolations(props),
    ...podViolations(props),
    ...enrolmentViolations(props, type),
  ];
}

type Enrolment = Pick<AgentProps, 'protocols' | 'runtime' | 'card'>;

/**
 * Checks the rules that apply both with `image` and with the prop `workload`. The props must already match the schema.
 */
export function enrolmentViolations(props: Enrolment, type: AgentContext['type']): readonly Violation[] {
  return [...ownViolations(props), ...cardViolations(props, type)];
}

/** The name must be valid for a Service and, for a StatefulSet, short enough. */
export function agentNameViolations({ name, kind }: Pick<NamedAgentProps, 'name' | 'kind'>): readonly Violation[] {
  const malformed = violationsOf(Type.Object({ name: ServiceName }), { name });
  if (malformed.length > 0 || kind !== 'StatefulSet' || name.length <= maxStatefulSetNameLength) return malformed;
  const message = `has ${name.length} characters; a StatefulSet's name has at most ${maxStatefulSetNameLength}, or its pods cannot be created`;
  return [{ path: 'name', message }];
}

function userViolations({ user }: NamedAgentProps): readonly Violation[] {
  const choose = 'choose another number, for example 1000';
  if (user === 0) return [{ path: 'user', message: `0 is root, and agents may not run as root; ${choose}` }];
  if (user !== compiledDefaults.proxy.uid) return [];
  return [{ path: 'user', message: `${user} is the proxy's own user, whose traffic is not captured; ${choose}` }];
}

/** Rejects nested props that the construct sets itself and would silently overwrite. */
function ownViolations(props: Enrolment): readonly Violation[] {
  const target = 'is set by the construct; leave it out';
  const rows = [
    ['runtime', 'type', 'is set by the construct: use Agent for an agent, Tool for a tool'],
    ['runtime', 'target', target],
    ['card', 'target', target],
  ] as const;
  return rows
    .filter(([section, key]) => (props[section] as Readonly<Record<string, unknown>> | undefined)?.[key] !== undefined)
    .map(([section, key, message]) => ({ path: `${section}.${key}`, message }));
}

function cardViolations({ card = false, protocols }: Enrolment, type: 'agent' | 'tool'): readonly Violation[] {
  const refused = (message: string) => [{ path: 'card', message }];
  if (typeof card !== 'boolean' && !isObject(card)) {
    return refused(`${shown(card)} is not allowed; must be true, false, or a section such as { syncPeriod: '1m' }`);
  }
  if (card === false) return [];
  if (type === 'tool') return refused('is only for agents, because tools have no card; leave it out, or use Agent');
  if (protocols?.length !== 0) return [];
  return refused('needs a protocol, but protocols is empty; list one, or leave protocols out to use a2a');
}

function labelViolations(props: NamedAgentProps): readonly Violation[] {
  const maps = { labels: props.labels, 'podTemplate.metadata.labels': props.podTemplate?.metadata?.['labels'] };
  return Object.entries(maps).flatMap(([path, map = {}]) =>
    Object.keys(agentSelector(props))
      .filter((key) => Object.hasOwn(map, key))
      .map((key) => ({
        path: `${path}.${key}`,
        message: `is reserved for the agent's name, which selects its pods; remove the label, or set name`,
      })),
  );
}
