/**
 * Builds the pod of the bundled Keycloak. An init container generates the administrator's Secret, the main container
 * runs the server, and a third container keeps the realm configured.
 */

import { bundledKeycloak, keycloakPodLabels, type RealmSetup, setupRole } from '../../runtime/api/bundled-keycloak.ts';
import { linuxNodes } from '../platform/operator-pod.ts';
import type { Scheduling } from '../props/scheduling.ts';
import {
  databaseMount,
  type Json,
  literal,
  restrictedContainer,
  serverContainer,
  volumesOf,
} from './server-container.ts';
import type { KeycloakSettings } from './settings.ts';

/** The settings that Keycloak's pod shares with the operator's pod. */
export interface OperatorPodSettings extends Pick<Scheduling, 'nodeSelector' | 'tolerations'> {
  readonly image: string;
  readonly imagePullPolicy?: 'Always' | 'IfNotPresent' | 'Never';
  readonly imagePullSecrets?: readonly string[];
  readonly priorityClassName?: string;
  readonly serviceAccountName: string;
}

/**
 * Returns a pod spec that meets the Pod Security level "restricted". The ServiceAccount token stays mounted, because
 * Keycloak uses it to read the cluster's signing keys.
 */
export function keycloakPodSpec(keycloak: KeycloakSettings, operator: OperatorPodSettings): Json {
  const { imagePullSecrets = [], nodeSelector, tolerations, priorityClassName } = operator;
  const fsGroup = keycloak.form === 'development' && (keycloak.storage?.fsGroup ?? 1000);
  const realmHealth = { name: 'realm-health', containerPort: bundledKeycloak.ports.realmHealth, protocol: 'TCP' };
  return {
    serviceAccountName: bundledKeycloak.name,
    enableServiceLinks: false,
    ...(imagePullSecrets.length > 0 && { imagePullSecrets: imagePullSecrets.map((name) => ({ name })) }),
    priorityClassName,
    nodeSelector: { ...nodeSelector, ...linuxNodes },
    tolerations,
    ...((keycloak.replicas ?? 1) > 1 && { topologySpreadConstraints: spread }),
    securityContext: {
      runAsNonRoot: true,
      seccompProfile: { type: 'RuntimeDefault' },
      ...(fsGroup !== false && { fsGroup }),
    },
    initContainers: [setupContainer('init', keycloak, operator)],
    containers: [
      serverContainer(keycloak),
      {
        ...setupContainer('realm', keycloak, operator),
        ports: [realmHealth],
        readinessProbe: { httpGet: { path: '/readyz', port: realmHealth.name }, periodSeconds: 1, timeoutSeconds: 10 },
      },
    ],
    volumes: volumesOf(keycloak).map(({ volume }) => volume),
  };
}

const spread = ['kubernetes.io/hostname', 'topology.kubernetes.io/zone'].map((topologyKey) => ({
  maxSkew: 1,
  topologyKey,
  whenUnsatisfiable: 'ScheduleAnyway',
  labelSelector: { matchLabels: keycloakPodLabels },
}));

function setupContainer(step: 'init' | 'realm', keycloak: KeycloakSettings, operator: OperatorPodSettings): Json {
  const { form, url, realm, ca = '', caller } = keycloak;
  const setup: RealmSetup = { form, url, realm, ca, operator: operator.serviceAccountName, caller };
  return {
    name: step,
    image: operator.image,
    imagePullPolicy: operator.imagePullPolicy ?? 'IfNotPresent',
    args: [setupRole.name, step],
    env: [{ name: setupRole.variable, value: literal(JSON.stringify(setup)) }],
    resources: { requests: { cpu: '10m', memory: '96Mi' }, limits: { memory: '256Mi' } },
    securityContext: { ...restrictedContainer, readOnlyRootFilesystem: true },
    terminationMessagePolicy: 'FallbackToLogsOnError',
    ...(form === 'development' && { volumeMounts: [databaseMount] }),
  };
}
