/** The names that the constructs, the pod of the bundled Keycloak and the command line agree on. */

/** All of these objects are in the operator's namespace, which no two installs share. */
export const bundledKeycloak = {
  /** Of the Deployment, its ServiceAccount, its Role, the Service and the PersistentVolumeClaim. */
  name: 'rossoctl-keycloak',
  /** Generated in the cluster; no manifest contains it. */
  adminSecret: 'rossoctl-keycloak-admin',
  /** The client of the realm `master` with which the pod prepares the realm. */
  adminClient: 'rossoctl-realm-setup',
  /** Of the ServiceAccount, the OAuth client, the Role and the ConfigMap that `rossoctl call` uses. */
  caller: 'rossoctl-caller',
  /** `development` or `production`, on the Deployment and its pods. */
  formLabel: 'rossoctl.io/keycloak',
  ports: { http: 8080, https: 8443, management: 9000, realmHealth: 8081 },
} as const;

/** The keys of the administrator's Secret. */
export const adminSecretKeys = { user: 'username', password: 'password', clientSecret: 'client-secret' } as const;

export const keycloakPodLabels = {
  'app.kubernetes.io/name': bundledKeycloak.name,
  'app.kubernetes.io/component': 'keycloak',
} as const;

/** The labels of the short-lived pod from which `rossoctl call` calls. */
export const callerPodLabels = { 'app.kubernetes.io/name': bundledKeycloak.caller } as const;

/** The first argument of the operator's program that makes it work in Keycloak's pod, and the variable with its `RealmSetup`. */
export const setupRole = { name: 'keycloak-pod', variable: 'ROSSOCTL_REALM_SETUP' } as const;

/** Where the pod's containers mount the volume of the embedded database. */
export const embeddedDatabaseDir = '/opt/keycloak/data/h2';

/** What the containers that run beside Keycloak are told. */
export interface RealmSetup {
  readonly form: 'development' | 'production';
  /** Where pods reach Keycloak. */
  readonly url: string;
  readonly realm: string;
  /** PEM, or empty. */
  readonly ca: string;
  /** The operator's ServiceAccount. */
  readonly operator: string;
  readonly caller: boolean;
}

/** The ConfigMap that Keycloak's pod writes. The operator and the command line read it. */
export const realmStatus = {
  name: 'rossoctl-keycloak-status',
  /** A time, which changes whenever a pod has started or has created something in the realm. */
  preparedAt: 'preparedAt',
  /** Why the realm is not as it should be; empty if it is. */
  problem: 'problem',
} as const;
