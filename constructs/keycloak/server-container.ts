/** The container that runs Keycloak's official image, and its volumes. */

import { adminSecretKeys, bundledKeycloak, embeddedDatabaseDir } from '../../runtime/api/bundled-keycloak.ts';
import type { ResourceQuantities } from '../props/resource-quantities.ts';
import type { KeycloakSettings } from './settings.ts';

export type Json = Readonly<Record<string, unknown>>;

const { ports } = bundledKeycloak;

const defaultResources: ResourceQuantities = {
  requests: { cpu: '250m', memory: '768Mi' },
  limits: { memory: '1536Mi' },
};

export const restrictedContainer = { allowPrivilegeEscalation: false, capabilities: { drop: ['ALL'] } } as const;
export const databaseMount = { name: 'database', mountPath: embeddedDatabaseDir } as const;
const tlsMount = { name: 'tls', mountPath: '/etc/keycloak/tls', readOnly: true } as const;
const databaseCaMount = { name: 'database-ca', mountPath: '/etc/keycloak/database', readOnly: true } as const;

/** The image is not built for a database or for health checks. It builds itself at each start, so its root must be writable. */
export function serverContainer(keycloak: KeycloakSettings): Json {
  const isProduction = keycloak.form === 'production';
  const started = { path: '/health/started', port: 'management' };
  return {
    name: 'keycloak',
    image: keycloak.image,
    args: ['start'],
    env: [
      fromSecret('KC_BOOTSTRAP_ADMIN_USERNAME', bundledKeycloak.adminSecret, adminSecretKeys.user),
      fromSecret('KC_BOOTSTRAP_ADMIN_PASSWORD', bundledKeycloak.adminSecret, adminSecretKeys.password),
      fromSecret('KC_BOOTSTRAP_ADMIN_CLIENT_SECRET', bundledKeycloak.adminSecret, adminSecretKeys.clientSecret),
      ...(isProduction ? databaseVariables(keycloak) : [{ name: 'JAVA_OPTS_APPEND', value: quickStart }]),
      ...Object.entries(serverOptions(keycloak)).map(([name, value]) => ({
        name: `KC_${name.toUpperCase().replaceAll('-', '_')}`,
        value: literal(value),
      })),
    ],
    ports: [
      { ...servedPort(keycloak), protocol: 'TCP' },
      { name: 'management', containerPort: ports.management, protocol: 'TCP' },
    ],
    resources: keycloak.resources ?? defaultResources,
    securityContext: restrictedContainer,
    volumeMounts: volumesOf(keycloak).map(({ mount }) => mount),
    // Creating or migrating the tables must not be cut short.
    startupProbe: { httpGet: started, periodSeconds: 1, timeoutSeconds: 10, failureThreshold: 1800 },
    readinessProbe: {
      httpGet: { ...started, path: '/health/ready' },
      periodSeconds: 2,
      timeoutSeconds: 10,
      failureThreshold: 5,
    },
    // The container beside it answers, because Keycloak's own checks pass when its tables are gone.
    livenessProbe: {
      httpGet: { path: '/keycloak-alive', port: ports.realmHealth },
      periodSeconds: 5,
      timeoutSeconds: 10,
      failureThreshold: 4,
    },
  };
}

export function servedPort({ form }: KeycloakSettings): { readonly name: string; readonly containerPort: number } {
  return form === 'production'
    ? { name: 'https', containerPort: ports.https }
    : { name: 'http', containerPort: ports.http };
}

/** These trade peak throughput for a shorter start. */
const quickStart = '-XX:TieredStopAtLevel=1 -XX:-UseG1GC -XX:+UseSerialGC -XX:MetaspaceSize=192m';

function serverOptions({ form, publicUrl, database, options }: KeycloakSettings): Readonly<Record<string, string>> {
  const common = {
    'bootstrap-admin-client-id': bundledKeycloak.adminClient,
    'health-enabled': 'true',
    'http-management-scheme': 'http',
  };
  if (form === 'development') {
    // The realm of the agents fixes its own issuer. Without a host name, the admin console works through a port-forward.
    return {
      ...common,
      db: 'dev-file',
      cache: 'local',
      'http-enabled': 'true',
      'hostname-strict': 'false',
      ...options,
    };
  }
  const verified = `?sslmode=verify-full&sslrootcert=${databaseCaMount.mountPath}/ca.crt`;
  return {
    ...common,
    db: 'postgres',
    // Only with metrics does the readiness check cover the database, which tells an outage from lost tables.
    'metrics-enabled': 'true',
    ...(database?.caSecret !== undefined && { 'db-url-properties': verified }),
    hostname: publicUrl,
    'https-certificate-file': `${tlsMount.mountPath}/tls.crt`,
    'https-certificate-key-file': `${tlsMount.mountPath}/tls.key`,
    ...options,
  };
}

function databaseVariables({ database }: KeycloakSettings): readonly Json[] {
  const keys = {
    KC_DB_URL_HOST: 'host',
    KC_DB_URL_PORT: 'port',
    KC_DB_URL_DATABASE: 'dbname',
    KC_DB_USERNAME: 'username',
    // With the prefix KC_, Keycloak would evaluate `$` in the password.
    KCRAW_DB_PASSWORD: 'password',
  };
  return Object.entries(keys).map(([name, key]) => fromSecret(name, database?.secret ?? '', key));
}

export function volumesOf({ form, tlsSecret, database }: KeycloakSettings): readonly { mount: Json; volume: Json }[] {
  const entry = (mount: { readonly name: string }, source: Json) => ({
    mount,
    volume: { name: mount.name, ...source },
  });
  if (form === 'development')
    return [entry(databaseMount, { persistentVolumeClaim: { claimName: bundledKeycloak.name } })];
  // Only the certificate: the Secret may hold the CA's key too.
  const databaseCa = { secretName: database?.caSecret, items: [{ key: 'ca.crt', path: 'ca.crt' }] };
  return [
    entry(tlsMount, { secret: { secretName: tlsSecret } }),
    ...(databaseCa.secretName === undefined ? [] : [entry(databaseCaMount, { secret: databaseCa })]),
  ];
}

function fromSecret(name: string, secret: string, key: string): Json {
  return { name, valueFrom: { secretKeyRef: { name: secret, key } } };
}

/** The kubelet would expand `$(NAME)`. */
export function literal(value: string): string {
  return value.replaceAll('$', '$$$$');
}
