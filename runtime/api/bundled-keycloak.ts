/**
 * The names and formats of the bundled Keycloak. The constructs, the containers in Keycloak's pod and the command line
 * share them.
 */

/**
 * These objects are in the operator's namespace. Each install has its own namespace, so the names need no instance
 * suffix.
 */
export const bundledKeycloak = {
  /** The name of the Deployment, its ServiceAccount and Role, the Service and the PersistentVolumeClaim. */
  name: 'rossoctl-keycloak',
  /** This Secret is generated in the cluster, so no manifest contains the administrator's password. */
  adminSecret: 'rossoctl-keycloak-admin',
  /** The OAuth client in the realm `master` that the pod uses to prepare the agents' realm. */
  adminClient: 'rossoctl-realm-setup',
  /** The name of the ServiceAccount, the OAuth client, the Role and the ConfigMap that `rossoctl call` uses. */
  caller: 'rossoctl-caller',
  /** A label on the Deployment and its pods. Its value is `development` or `production`. */
  formLabel: 'rossoctl.io/keycloak',
  ports: { http: 8080, https: 8443, management: 9000, realmHealth: 8081 },
} as const;

/** The keys of the administrator's Secret. */
export const adminSecretKeys = { user: 'username', password: 'password', clientSecret: 'client-secret' } as const;

export const keycloakPodLabels = {
  'app.kubernetes.io/name': bundledKeycloak.name,
  'app.kubernetes.io/component': 'keycloak',
} as const;

/** The labels of the short-lived pod that `rossoctl call` creates to make its call. */
export const callerPodLabels = { 'app.kubernetes.io/name': bundledKeycloak.caller } as const;

/**
 * The operator's image also runs in Keycloak's pod. `name` is the first argument that selects this mode, and `variable`
 * is the environment variable that holds the `RealmSetup` as JSON.
 */
export const setupRole = { name: 'keycloak-pod', variable: 'ROSSOCTL_REALM_SETUP' } as const;

/** Where the pod's containers mount the volume of the embedded database. */
export const embeddedDatabaseDir = '/opt/keycloak/data/h2';

/** The settings of the containers that run beside Keycloak and prepare its realm. */
export interface RealmSetup {
  readonly form: 'development' | 'production';
  /** The URL at which pods reach Keycloak. */
  readonly url: string;
  readonly realm: string;
  /** The CA of Keycloak's certificate in PEM, or an empty string. */
  readonly ca: string;
  /** The name of the operator's ServiceAccount. */
  readonly operator: string;
  readonly caller: boolean;
}

/**
 * The name and keys of the ConfigMap in which Keycloak's pod reports on the realm. The operator and the command line
 * read it.
 */
export const realmStatus = {
  name: 'rossoctl-keycloak-status',
  /** A timestamp that changes whenever a pod has started or has created something in the realm. */
  preparedAt: 'preparedAt',
  /** A description of what is wrong with the realm, or an empty string. */
  problem: 'problem',
} as const;
