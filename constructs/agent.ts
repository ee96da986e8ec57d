/** The `Agent` and `Tool` constructs: a workload with its Service, ServiceAccount, AgentRuntime and optional AgentCard. */

import { ApiObject, type ApiObjectMetadata, Chart, JsonPatch, Lazy } from 'cdk8s';
import { Construct } from 'constructs';
import { withoutUndefined } from '../runtime/encoding/json.ts';
import { clientIdOf, serviceUrl } from './addresses.ts';
import { AgentCard } from './agent-card.ts';
import type { AgentProps, AgentWorkloadProps } from './agent-props.ts';
import { AgentRuntime } from './agent-runtime.ts';
import { agentViolations } from './agent-schema.ts';
import {
  type AgentShape,
  AgentWorkload,
  agentAccount,
  agentAnnotations,
  agentLabels,
  agentSelector,
  containerName,
  type NamedAgentProps,
  protocolLabels,
  serviceSpec,
} from './agent-workload.ts';
import { chosenNamespaceViolations } from './chosen-namespace.ts';
import { clientIdReader } from './client-id.ts';
import { enrolledPods, proxyPortOf } from './enrolled-pods.ts';
import { readGivenWorkload } from './given-workload.ts';
import { recordAt, recordOf, textOf, valuesAt } from './pods-in-object.ts';
import { plainEnv } from './props/plus-env.ts';
import { refusal, refuse } from './props/refusal.ts';

const shapes = {
  agent: { defaultProtocols: ['a2a'], portName: 'a2a' },
  tool: { defaultProtocols: [], portName: 'http' },
} as const satisfies Readonly<Record<string, AgentShape>>;

const defaultPort = 8080;

type EnrolledType = keyof typeof shapes;
type Parts = Pick<EnrolledWorkload, 'name' | 'namespace' | 'workload' | 'service' | 'serviceAccountName'>;

/** What `Agent` and `Tool` have in common. */
abstract class EnrolledWorkload extends Construct {
  /** Name of the objects that the construct creates. */
  readonly name: string;
  /** Namespace of the objects. If undefined, it is chosen when the manifests are applied. */
  readonly namespace: string | undefined;
  /** The Deployment or StatefulSet, for changes that no prop covers: `agent.workload.addJsonPatch(…)`. */
  readonly workload: ApiObject;
  /** The Service in front of the pods. */
  readonly service: ApiObject;
  /** The AgentRuntime that enrols the workload. */
  readonly runtime: AgentRuntime;
  /** The AgentCard, if the prop `card` is set. Otherwise the operator generates one. */
  readonly card: AgentCard | undefined;
  /** The pods' ServiceAccount, which determines their SPIFFE ID. */
  readonly serviceAccountName: string;
  readonly #clientId: () => string;

  protected constructor(scope: Construct, id: string, type: EnrolledType, given: AgentProps | AgentWorkloadProps) {
    super(scope, id);
    const props = withoutUndefined({ ...given }) as typeof given;
    const parts = 'workload' in props ? fromWorkload(this, type, props) : fromImage(this, type, props);
    this.name = parts.name;
    this.namespace = parts.namespace;
    this.workload = parts.workload;
    this.service = parts.service;
    this.serviceAccountName = parts.serviceAccountName;
    const target = this.workload;
    const { schedulingGate = true } = props;
    this.runtime = new AgentRuntime(this, 'runtime', {
      name: this.name,
      schedulingGate,
      ...props.runtime,
      target,
      type,
    });
    const { card = false } = props;
    this.card = card === false ? undefined : new AgentCard(this, 'card', { ...(card === true ? {} : card), target });
    this.#clientId = clientIdReader(this, () => derivedClientId(this));
  }

  /**
   * The URL at which other pods call the workload, for example `http://weather.team1.svc:8080`. If the construct has no
   * namespace, the host is just the Service's name.
   */
  get url(): string {
    const ports = valuesAt({ path: '', value: this.service.toJson() }, 'spec.ports.*').map(({ value }) =>
      recordOf(value),
    );
    const named = (wanted: string) => ports.find(({ name }) => name === wanted);
    const port = (named('a2a') ?? named('http') ?? ports[0])?.['port'];
    if (typeof port !== 'number')
      throw refusal(this, [{ path: 'url', message: 'its Service has no port; add one before you read url' }]);
    return serviceUrl({ name: this.service.name, namespace: this.namespace, port });
  }

  /**
   * The workload's OAuth client ID, which is also the audience of tokens for the workload. Its format depends on
   * `identity.clientAuth` in the app's `AgentPlatform` or `ExternalPlatform` and in the namespace's defaults. If you
   * read it before the platform is created, you get a placeholder that synthesis replaces in the app's objects.
   * Synthesis fails if the app still has no platform.
   */
  get clientId(): string {
    if (this.namespace !== undefined) return this.#clientId();
    throw refusal(this, [
      { path: 'clientId', message: 'contains the namespace; set namespace, or give the chart one' },
    ]);
  }
}

/** Computes the client ID. Returns undefined if the app has no platform yet. */
function derivedClientId({ runtime, workload, namespace = '' }: EnrolledWorkload): string | undefined {
  const pods = enrolledPods(runtime, workload);
  if (pods.gates === undefined) return undefined;
  const pod = recordAt(pods.template, ['spec']);
  const serviceAccount = textOf(pod['serviceAccountName']) ?? textOf(pod['serviceAccount']);
  return clientIdOf(pods, { namespace, name: workload.name, serviceAccount });
}

/** The Service's target port. It is decided at synthesis, when the platform and the namespace's defaults are known. */
function targetPort(owner: EnrolledWorkload, asked: number | undefined, application: unknown): unknown {
  return asked ?? Lazy.any({ produce: () => proxyPortOf(enrolledPods(owner.runtime, owner.workload)) ?? application });
}

function fromImage(scope: EnrolledWorkload, type: EnrolledType, { name: own, ...rest }: AgentProps): Parts {
  const { env, fromPod } = plainEnv(rest.env);
  const props: NamedAgentProps = { ...rest, env, name: own ?? scope.node.id };
  refuse(scope, agentViolations(props, { type, hasOwnName: own !== undefined }));
  refuse(scope, chosenNamespaceViolations(scope, props.namespace));
  const shape: AgentShape = shapes[type];
  const key = { name: props.name, namespace: props.namespace ?? Chart.of(scope).namespace };
  const account = props.serviceAccountName === undefined ? [newAccount(scope, { ...key, labels: props.labels })] : [];
  const labels = agentLabels(props, shape);
  const workload = new AgentWorkload(scope, { ...key, labels, annotations: agentAnnotations(props) }, props, shape);
  workload.addDependency(...account);
  if (fromPod.length > 0) workload.merge(() => ({ spec: { containers: [{ name: containerName, env: fromPod }] } }));
  const serviceTargetPort = targetPort(scope, props.targetPort, shape.portName);
  const spec = serviceSpec(agentSelector(props), props.port ?? defaultPort, serviceTargetPort, shape);
  const service = newService(scope, { ...key, labels }, spec);
  return { ...key, workload, service, serviceAccountName: agentAccount(props) };
}

function fromWorkload(scope: EnrolledWorkload, type: EnrolledType, props: AgentWorkloadProps): Parts {
  const given = readGivenWorkload(props, type);
  if ('violations' in given) throw refusal(scope, given.violations);
  const { object: workload, name, selector, port } = given;
  refuse(scope, chosenNamespaceViolations(scope, undefined, workload.metadata.namespace));
  const shape: AgentShape = shapes[type];
  const key = { name, namespace: workload.metadata.namespace ?? Chart.of(scope).namespace };
  const labels = protocolLabels(props, shape);
  for (const [label, value] of Object.entries(labels)) workload.metadata.addLabel(label, value);
  for (const [annotation, value] of Object.entries(agentAnnotations(props) ?? {}))
    workload.metadata.addAnnotation(annotation, value);
  // Create an account, because all agents that use the namespace's default account would share one SPIFFE ID.
  if (given.serviceAccountName === undefined) {
    workload.addDependency(newAccount(scope, key));
    workload.addJsonPatch(JsonPatch.add('/spec/template/spec/serviceAccountName', name));
  }
  const spec = serviceSpec(selector, port, targetPort(scope, props.targetPort, port), shape);
  const service = given.service ?? newService(scope, { ...key, labels }, spec);
  return { ...key, workload, service, serviceAccountName: given.serviceAccountName ?? name };
}

function newAccount(scope: Construct, metadata: ApiObjectMetadata): ApiObject {
  const account = { apiVersion: 'v1', kind: 'ServiceAccount', metadata, automountServiceAccountToken: false };
  return new ApiObject(scope, 'account', account);
}

function newService(scope: Construct, metadata: ApiObjectMetadata, spec: object): ApiObject {
  return new ApiObject(scope, 'service', { apiVersion: 'v1', kind: 'Service', metadata, spec });
}

/**
 * An agent: an ordinary Deployment (or StatefulSet), its Service and ServiceAccount, and the AgentRuntime that enrols
 * it. The workload gets the protocol label `protocol.rossoctl.io/a2a`. The operator adds the type label, the
 * configuration hash and the sidecars. Object names and selectors use the agent's name, which defaults to the
 * construct's id.
 *
 * If you pass your own workload in the prop `workload`, the construct creates only the other objects. Throws on a
 * missing, unknown or invalid prop.
 */
export class Agent extends EnrolledWorkload {
  constructor(scope: Construct, id: string, props: AgentProps | AgentWorkloadProps) {
    super(scope, id, 'agent', props);
  }
}

/** A tool. Like `Agent`, but with type `tool` and no protocol label by default. */
export class Tool extends EnrolledWorkload {
  constructor(scope: Construct, id: string, props: AgentProps | AgentWorkloadProps) {
    super(scope, id, 'tool', props);
  }
}
