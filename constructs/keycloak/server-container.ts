/** Builds the container that runs Keycloak's official image, and the volumes that it mounts. */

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

/**
 * The root file system stays writable. The official image is not prebuilt for a database or for health checks, so
 * Keycloak rebuilds itself at every start.
 */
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
    // Allow 30 minutes, so that creating or migrating the database tables is not interrupted.
    startupProbe: { httpGet: started, periodSeconds: 1, timeoutSeconds: 10, failureThreshold: 1800 },
    readinessProbe: {
      httpGet: { ...started, path: '/health/ready' },
      periodSeconds: 2,
      timeoutSeconds: 10,
      failureThreshold: 5,
    },
    // The `realm` container serves this probe, because Keycloak's own health checks still pass after its tables are
    // lost.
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

/** JVM options that trade peak throughput for a faster start. */
const quickStart = '-XX:TieredStopAtLevel=1 -XX:-UseG1GC -XX:+UseSerialGC -XX:MetaspaceSize=192m';

function serverOptions({ form, publicUrl, database, options }: KeycloakSettings): Readonly<Record<string, string>> {
  const common = {
    'bootstrap-admin-client-id': bundledKeycloak.adminClient,
    'health-enabled': 'true',
    'http-management-scheme': 'http',
  };
  if (form === 'development') {
    // No host name is set, so the admin console works through a port-forward. The agents' realm has its own fixed
    // issuer.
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
    // The readiness check covers the database only if metrics are on. That is how a database outage is told apart from
    // lost tables.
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
  // Mount only the certificate, because the Secret may also contain the CA's private key.
  const databaseCa = { secretName: database?.caSecret, items: [{ key: 'ca.crt', path: 'ca.crt' }] };
  return [
    entry(tlsMount, { secret: { secretName: tlsSecret } }),
    ...(databaseCa.secretName === undefined ? [] : [entry(databaseCaMount, { secret: databaseCa })]),
  ];
}

function fromSecret(name: string, secret: string, key: string): Json {
  return { name, valueFrom: { secretKeyRef: { name: secret, key } } };
}

/** Escapes `$` so that the kubelet does not expand `$(NAME)` in the value of an environment variable. */
export function literal(value: string): string {
  return value.replaceAll('$', '$$$$');
}
