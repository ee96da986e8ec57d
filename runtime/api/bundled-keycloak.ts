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
