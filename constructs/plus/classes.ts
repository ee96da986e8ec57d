/**
 * Builds the classes `PlusWorkload` and `PlusService` for a given release of cdk8s-plus. This file imports release 28
 * only for its types.
 */

import { ApiObject, JsonPatch } from 'cdk8s';
import type * as Plus from 'cdk8s-plus-28';
import type { Agent, Tool } from '../agent.ts';
import { type AgentWorkload, containerName } from '../agent-workload.ts';
import { listOf, type PlainObject, recordAt, recordOf, valuesAt } from '../pods-in-object.ts';
import type { PlusClass } from './types.ts';

/** The fields of a workload or a Service that are read here. */
interface Spec {
  readonly replicas?: number;
  readonly selector: { readonly matchLabels: Record<string, string> };
  readonly template: { readonly spec: { readonly containers: readonly { readonly image: string }[] } };
  readonly type?: Plus.ServiceType;
  readonly ports?: readonly { readonly port: number }[];
}

type Port = Omit<Plus.ContainerPort, 'number'> & { readonly containerPort: number };

const specOf = (object: ApiObject) => (object.toJson() as { readonly spec: Spec }).spec;

/** Replaces the `ApiObject` that cdk8s-plus created with the agent's object. Returns the removed object. */
function replaceObject(resource: Plus.Resource, object: ApiObject): ApiObject {
  const unused = ApiObject.of(resource);
  resource.node.tryRemoveChild(unused.node.id);
  resource.node.defaultChild = object;
  return unused;
}

export const workloadClass = (kplus: typeof Plus): PlusClass<Plus.Deployment> =>
  class PlusWorkload extends kplus.Deployment {
    static of(agent: Agent | Tool): PlusWorkload {
      const known = agent.node.tryFindChild('plus-workload');
      if (known instanceof PlusWorkload) return known;
      // Test for the method, because cdk8s makes `instanceof` true for every ApiObject.
      if ('merge' in agent.workload) return new PlusWorkload(agent, agent.workload as AgentWorkload);
      throw new Error(`[${agent.node.path}] was created with the prop workload: use that workload directly`);
    }

    protected override readonly apiObject: ApiObject;
    readonly container: Plus.Container;
    override readonly serviceAccount: Plus.IServiceAccount;

    private constructor(agent: Agent | Tool, workload: AgentWorkload) {
      const { replicas, selector, template } = specOf(workload);
      super(agent, 'plus-workload', { select: false, ...(replicas === undefined ? {} : { replicas }) });
      const { serviceAccountName, namespace: namespaceName } = agent;
      const options = namespaceName === undefined ? {} : { namespaceName };
      this.serviceAccount = kplus.ServiceAccount.fromServiceAccountName(this, 'account', serviceAccountName, options);
      const unused = replaceObject(this, workload);
      this.apiObject = workload;
      super.select(kplus.LabelSelector.of({ labels: selector.matchLabels }));
      const ports = valuesAt({ path: '', value: template.spec.containers[0] }, 'ports.*');
      this.container = this.addContainer({
        name: containerName,
        image: template.spec.containers[0]?.image ?? '',
        ports: ports
          .map(({ value }) => value as Port)
          .map(({ containerPort: number, ...port }) => ({ ...port, number })),
      });
      workload.merge(() => additionsIn(kplus, recordAt(unused.toJson(), ['spec', 'template'])));
    }

    /** Selects the pods by the agent's name. */
    override toPodSelectorConfig(): Plus.PodSelectorConfig {
      return { ...super.toPodSelectorConfig(), labelSelector: kplus.LabelSelector.of({ labels: this.matchLabels }) };
    }

    /** A new Ingress gets the agent's namespace, like the new Service. cdk8s-plus would put it in the chart's. */
    override exposeViaIngress(path: string, options: Plus.ExposeDeploymentViaIngressOptions = {}): Plus.Ingress {
      const ingress = super.exposeViaIngress(path, options);
      const { namespace } = this.metadata;
      if (options.ingress === undefined && namespace !== undefined)
        ApiObject.of(ingress).addJsonPatch(JsonPatch.add('/metadata/namespace', namespace));
      return ingress;
    }

    /** Throws, because Kubernetes refuses to change a selector. */
    override select(): never {
      throw new Error(`[${this.node.path}] the pods are selected by the agent's name; add labels with podMetadata`);
    }
  };

const only = (object: PlainObject, keys: readonly string[]) =>
  Object.fromEntries(keys.map((key) => [key, object[key]]));

/**
 * Extracts the parts of a pod template that cdk8s-plus methods can add to, and leaves out the defaults of cdk8s-plus.
 */
function additionsIn(kplus: typeof Plus, template: PlainObject): PlainObject {
  const { [kplus.Pod.ADDRESS_LABEL]: _, ...labels } = recordAt(template, ['metadata', 'labels']);
  const spec = recordAt(template, ['spec']);
  const [own, ...others] = listOf(spec['containers']);
  return {
    metadata: { ...recordAt(template, ['metadata']), labels },
    spec: {
      ...only(spec, ['affinity', 'dnsConfig', 'hostAliases', 'initContainers', 'nodeName', 'tolerations', 'volumes']),
      containers: [only(recordOf(own), ['name', 'env', 'envFrom', 'ports', 'volumeMounts']), ...others],
    },
  };
}

export const serviceClass = (kplus: typeof Plus): PlusClass<Plus.Service> =>
  class PlusService extends kplus.Service {
    static of(agent: Agent | Tool): PlusService {
      const known = agent.node.tryFindChild('plus-service');
      return known instanceof PlusService ? known : new PlusService(agent);
    }

    protected override readonly apiObject: ApiObject;

    private constructor(agent: Agent | Tool) {
      const { type = kplus.ServiceType.CLUSTER_IP, ports = [] } = specOf(agent.service);
      super(agent, 'plus-service', { type });
      replaceObject(this, agent.service);
      this.apiObject = agent.service;
      for (const { port } of ports) super.bind(port);
    }

    /** Adds a port. The port needs a name, because Kubernetes requires names when a Service has several ports. */
    override bind(port: number, options: Plus.ServiceBindOptions = {}): void {
      if (options.name === undefined) throw new Error(`[${this.node.path}] port ${port} needs a name: set name`);
      super.bind(port, options);
      this.apiObject.addJsonPatch(JsonPatch.add('/spec/ports/-', { ...options, port }));
    }

    /** Throws, because the Service would then select other pods than the agent's. */
    override select(): never {
      throw new Error(`[${this.node.path}] selects the agent's pods; narrow that with selectLabel`);
    }

    /** Narrows the selector. */
    override selectLabel(key: string, value: string): void {
      this.apiObject.addJsonPatch(JsonPatch.add(`/spec/selector/${key.replaceAll('/', '~1')}`, value));
    }

    /** A new Ingress gets the Service's name and namespace. cdk8s-plus would put it in the chart's namespace. */
    override exposeViaIngress(path: string, options: Plus.ExposeServiceViaIngressOptions = {}): Plus.Ingress {
      const { name, metadata } = this;
      const own = () =>
        (this.node.tryFindChild('Ingress') as Plus.Ingress | undefined) ??
        new kplus.Ingress(this, 'Ingress', { metadata: { name, namespace: metadata.namespace } });
      return super.exposeViaIngress(path, { ...options, ingress: options.ingress ?? own() });
    }
  };
