/**
 * A construct that creates one tenant's namespace, with its defaults, its quota and the permissions of its developers.
 */

import { ApiObject } from 'cdk8s';
import { Construct } from 'constructs';
import { AgentNamespace, type NamespaceConfig } from 'rossoctl';

/** What the platform grants a tenant. */
export interface TenantProps {
  /** Name of the tenant and of its namespace. */
  readonly name: string;
  /** Group of its developers, as the cluster's authentication names it. */
  readonly developers: string;
  /** SPIFFE trust domain of its agents. */
  readonly trustDomain: string;
  /** Keycloak realm in which its agents are clients. */
  readonly realm: string;
  readonly quota: {
    /** The maximum number of pods. */
    readonly pods: number;
    /** The total resource requests of all pods, including sidecars, as Kubernetes quantities. */
    readonly cpu: string;
    readonly memory: string;
  };
  /**
   * Further namespace defaults for this tenant.
   * @default nothing
   */
  readonly defaults?: NamespaceConfig;
}

const rbac = 'rbac.authorization.k8s.io';

/** All objects of one tenant except its agents, which the tenant writes itself. */
export class Tenant extends Construct {
  /** Name of the namespace, for the platform to watch. */
  readonly namespace: string;

  constructor(scope: Construct, id: string, props: TenantProps) {
    super(scope, id);
    const { name, developers, trustDomain, realm, quota, defaults } = props;
    this.namespace = name;
    new AgentNamespace(this, 'namespace', {
      name,
      defaults: { ...defaults, spiffe: { trustDomain }, identity: { ...defaults?.identity, realm } },
    });
    this.#limits(quota);
    this.#permissions(developers);
  }

  #limits({ pods, cpu, memory }: TenantProps['quota']): void {
    this.#object('quota', 'v1', 'ResourceQuota', {
      spec: {
        hard: {
          pods: String(pods),
          'requests.cpu': cpu,
          'requests.memory': memory,
          'limits.memory': memory,
        },
      },
    });
    // A quota refuses containers without resource requests, so give them a default.
    this.#object('container-defaults', 'v1', 'LimitRange', {
      spec: {
        limits: [{ type: 'Container', default: { memory: '256Mi' }, defaultRequest: { cpu: '50m', memory: '128Mi' } }],
      },
    });
  }

  /**
   * In namespaced mode Kubernetes' `edit` role does not cover our kinds, so AgentRuntimes are granted here. AgentCards are read-only,
   * because whoever writes them decides which signer is accepted.
   */
  #permissions(developers: string): void {
    this.#object('agent-developer', `${rbac}/v1`, 'Role', {
      rules: [
        {
          apiGroups: ['agent.rossoctl.dev'],
          resources: ['agentruntimes'],
          verbs: ['get', 'list', 'watch', 'create', 'update', 'patch', 'delete'],
        },
        { apiGroups: ['agent.rossoctl.dev'], resources: ['agentcards'], verbs: ['get', 'list', 'watch'] },
      ],
    });
    const subjects = [{ apiGroup: rbac, kind: 'Group', name: developers }];
    for (const [id, kind, name] of [
      ['agent-developers', 'Role', 'agent-developer'],
      ['developers', 'ClusterRole', 'edit'],
    ] as const) {
      this.#object(id, `${rbac}/v1`, 'RoleBinding', { roleRef: { apiGroup: rbac, kind, name }, subjects });
    }
  }

  /** One object in the tenant's namespace, named by its id. */
  #object(id: string, apiVersion: string, kind: string, content: Readonly<Record<string, unknown>>): void {
    new ApiObject(this, id, { apiVersion, kind, metadata: { name: id, namespace: this.namespace }, ...content });
  }
}
