/** Validates and reads an existing workload that the user passes to `Agent` or `Tool` in the prop `workload`. */

import { ApiObject } from 'cdk8s';
import { Construct } from 'constructs';
import { Type } from 'typebox';
import { targetKindOf, targetKinds } from '../runtime/api/kinds.ts';
import type { Violation } from '../runtime/config/violation.ts';
import type { AgentWorkloadProps } from './agent-props.ts';
import { AgentPropsSchema, enrolmentViolations } from './agent-schema.ts';
import { type PlainObject, recordAt, recordOf, textOf, valuesAt } from './pods-in-object.ts';
import { ServiceName } from './props/prop-schemas.ts';
import { propViolations } from './props/refusal.ts';

/** The facts about the user's workload from which the Service, ServiceAccount and AgentRuntime are built. */
export interface GivenWorkload {
  readonly object: ApiObject;
  readonly service: ApiObject | undefined;
  readonly name: string;
  readonly selector: PlainObject;
  /** The port of a new Service. */
  readonly port: number | undefined;
  readonly serviceAccountName: string | undefined;
}

const { port, targetPort, protocols, runtime, schedulingGate, card } = AgentPropsSchema.properties;
const Schema = Type.Object({
  name: Type.Optional(ServiceName),
  port,
  targetPort,
  protocols,
  runtime,
  schedulingGate,
  card,
});

/** Returns the violations if there are any. Accepts any props, because not every caller is type-checked. */
export function readGivenWorkload(
  { workload, service: givenService, ...props }: AgentWorkloadProps,
  type: 'agent' | 'tool',
): GivenWorkload | { readonly violations: readonly Violation[] } {
  const [object, service] = [objectIn(workload), objectIn(givenService)];
  const malformed = propViolations(Schema, props).map(({ path, message }) => ({
    path,
    message:
      path in AgentPropsSchema.properties && !(path in Schema.properties)
        ? 'cannot be combined with workload; set it on the given workload'
        : message,
  }));
  if (object === undefined || targetKindOf(object)?.isLongRunning !== true) {
    const message = `must be a construct of kind ${servedKinds.join(', ')}; enrol any other workload with AgentRuntime`;
    return { violations: [{ path: 'workload', message }, ...malformed] };
  }
  if (malformed.length > 0) return { violations: malformed };
  const spec = recordAt(object.toJson(), ['spec']);
  const pod = recordAt(spec, ['template', 'spec']);
  const given = {
    object,
    service,
    name: props.name ?? object.name,
    selector: recordAt(spec, ['selector', 'matchLabels']),
    port: props.port ?? portOf(pod),
    serviceAccountName: textOf(pod['serviceAccountName']) ?? textOf(pod['serviceAccount']),
  };
  const violations = [
    ...enrolmentViolations(props, type),
    ...(givenService === undefined ? newServiceViolations(given) : givenServiceViolations(given, props)),
  ];
  return violations.length > 0 ? { violations } : given;
}

const servedKinds = targetKinds.filter(({ isLongRunning }) => isLongRunning).map(({ kind }) => kind);

function objectIn(value: unknown): ApiObject | undefined {
  if (!Construct.isConstruct(value)) return undefined;
  return ApiObject.isApiObject(value) ? value : objectIn(value.node.defaultChild);
}

/** Returns the containers' only TCP port. If there are several, returns the port named `a2a`, or else `http`. */
function portOf(pod: PlainObject): number | undefined {
  const ports = valuesAt({ path: '', value: pod }, 'containers.*.ports.*')
    .map(({ value }) => recordOf(value))
    .filter(({ protocol = 'TCP' }) => protocol === 'TCP');
  const named = (wanted: string) => ports.find(({ name }) => name === wanted);
  const chosen = ports.length === 1 ? ports[0] : (named('a2a') ?? named('http'));
  return chosen?.['containerPort'] as number | undefined;
}

function newServiceViolations({ object, name, selector, port: found }: GivenWorkload): readonly Violation[] {
  const what = `${object.kind} ${object.name}`;
  const rows = [
    [
      found === undefined,
      'port',
      `is missing, and ${what} has neither a single port nor one named a2a or http; set it`,
    ],
    [
      Object.keys(selector).length === 0,
      'service',
      `is missing, and ${what} has no matchLabels for a new Service to select; pass your own`,
    ],
    [
      propViolations(Schema, { name }).length > 0,
      'name',
      `is missing, and the workload's name ${name} is not valid for a Service; set it`,
    ],
  ] as const;
  return rows.filter(([isWrong]) => isWrong).map(([, path, message]) => ({ path, message }));
}

function givenServiceViolations(
  { object, service }: GivenWorkload,
  props: Pick<AgentWorkloadProps, 'port' | 'targetPort'>,
): readonly Violation[] {
  if (service?.kind !== 'Service') return [{ path: 'service', message: 'must be a construct of kind Service' }];
  if (service.metadata.namespace !== object.metadata.namespace)
    return [{ path: 'service', message: `is not in the namespace of ${object.kind} ${object.name}; move it there` }];
  return (['port', 'targetPort'] as const)
    .filter((path) => props[path] !== undefined)
    .map((path) => ({ path, message: 'cannot be combined with service; leave it out' }));
}
