/**
 * Creates the Kubernetes objects of the bundled Keycloak, and the ServiceAccount with which `rossoctl call` gets its
 * tokens.
 */

import { Construct } from 'constructs';
import { bundledKeycloak, keycloakPodLabels, realmStatus } from '../../runtime/api/bundled-keycloak.ts';
import { configMaps } from '../../runtime/api/names.ts';
import { instanceLabels, type PlatformObject, platformObject } from '../platform/platform-objects.ts';
import { keycloakPodSpec, type OperatorPodSettings } from './pod.ts';
import { type Json, servedPort } from './server-container.ts';
import type { KeycloakSettings } from './settings.ts';

const { name, caller, adminSecret, formLabel } = bundledKeycloak;
const rbac = 'rbac.authorization.k8s.io';

const rule = (resource: string, resourceNames: readonly string[], verbs: readonly string[], apiGroup = ''): Json => ({
  apiGroups: [apiGroup],
  resources: [resource],
  resourceNames,
  verbs,
});

/**
 * The permissions of Keycloak's pod. `create` can be limited to a resource name because the pod uses server-side apply.
 */
const podRules = [
  rule('secrets', [adminSecret], ['get', 'create', 'patch']),
  rule('configmaps', [realmStatus.name], ['create', 'patch']),
  // The pod logs in with a token of its own account to check that Keycloak accepts the cluster's tokens.
  rule('serviceaccounts/token', [name], ['create']),
];

/**
 * The permissions that a user of `rossoctl call` needs. An administrator has to bind this Role. The caller's
 * ServiceAccount itself has no permissions in the cluster.
 */
const callerRules = [
  rule('serviceaccounts/token', [caller], ['create']),
  rule('configmaps', [configMaps.platform.name, configMaps.gates.name, realmStatus.name], ['get']),
  rule('deployments', [name], ['get'], 'apps'),
];

/**
 * These objects do not depend on the operator. The Deployment does not depend on its PersistentVolumeClaim either,
 * because some storage classes bind a claim only when a pod uses it.
 */
export class BundledKeycloak extends Construct {
  readonly #keycloak: KeycloakSettings;

  constructor(scope: Construct, id: string, keycloak: KeycloakSettings, operator: OperatorPodSettings) {
    super(scope, id);
    this.#keycloak = keycloak;
    const subjects = [{ kind: 'ServiceAccount', name, namespace: keycloak.namespace }];
    const { name: portName, containerPort: port } = servedPort(keycloak);
    const ports = [{ name: portName, port, targetPort: portName, protocol: 'TCP' }];
    this.#add('account', 'v1', 'ServiceAccount');
    this.#add('role', `${rbac}/v1`, 'Role', { content: { rules: podRules } });
    this.#add('binding', `${rbac}/v1`, 'RoleBinding', {
      content: { roleRef: { apiGroup: rbac, kind: 'Role', name }, subjects },
    });
    if (keycloak.form === 'development') this.#claim();
    this.#add('deployment', 'apps/v1', 'Deployment', { content: { spec: this.#deploymentSpec(operator) } });
    this.#add('service', 'v1', 'Service', { content: { spec: { selector: keycloakPodLabels, ports } } });
    if ((keycloak.replicas ?? 1) > 1) this.#budget();
    if (keycloak.caller) this.#caller();
  }

  #add(id: string, apiVersion: string, kind: string, more: Partial<PlatformObject> = {}): void {
    const { namespace, form } = this.#keycloak;
    const labels = { ...keycloakPodLabels, [formLabel]: form };
    platformObject(this, id, { apiVersion, kind, name, namespace, component: 'keycloak', labels, ...more });
  }

  #claim(): void {
    const { className: storageClassName, size: storage = '1Gi' } = this.#keycloak.storage ?? {};
    const spec = { accessModes: ['ReadWriteOnce'], storageClassName, resources: { requests: { storage } } };
    this.#add('claim', 'v1', 'PersistentVolumeClaim', { content: { spec } });
  }

  #budget(): void {
    const selector = { matchLabels: keycloakPodLabels };
    const spec = { maxUnavailable: 1, unhealthyPodEvictionPolicy: 'AlwaysAllow', selector };
    this.#add('budget', 'policy/v1', 'PodDisruptionBudget', { content: { spec } });
  }

  #caller(): void {
    this.#add('caller', 'v1', 'ServiceAccount', { name: caller, content: { automountServiceAccountToken: false } });
    this.#add('caller-role', `${rbac}/v1`, 'Role', { name: caller, content: { rules: callerRules } });
  }

  #deploymentSpec(operator: OperatorPodSettings): Json {
    const { form, replicas = 1 } = this.#keycloak;
    const labels = { 'app.kubernetes.io/part-of': 'rossoctl', ...keycloakPodLabels, [formLabel]: form };
    return {
      replicas,
      revisionHistoryLimit: 3,
      progressDeadlineSeconds: 1800,
      selector: { matchLabels: keycloakPodLabels },
      // Only one process can open the embedded database.
      strategy:
        form === 'development'
          ? { type: 'Recreate' }
          : { type: 'RollingUpdate', rollingUpdate: { maxUnavailable: 0, maxSurge: 1 } },
      template: {
        metadata: {
          labels: { ...labels, ...instanceLabels(this) },
          annotations: { 'kubectl.kubernetes.io/default-container': 'keycloak' },
        },
        spec: keycloakPodSpec(this.#keycloak, operator),
      },
    };
  }
}
