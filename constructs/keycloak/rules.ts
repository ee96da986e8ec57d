/**
 * Validates the prop `keycloak`. It rejects options that conflict with each other, and settings in `config` that point
 * to a different identity provider.
 */

import { realmUrl } from '../../runtime/config/providers.ts';
import { authoritiesProblem } from '../../runtime/config/schema/authorities.ts';
import type { PartialConfig } from '../../runtime/config/schema/platform.ts';
import type { Violation } from '../../runtime/config/violation.ts';
import { member } from '../../runtime/encoding/json.ts';
import { below } from '../props/refusal.ts';
import { resourceViolations } from '../props/resource-quantities.ts';
import { isRegistrarOf, type KeycloakOwner, type KeycloakSettings, keycloakOf } from './settings.ts';

/**
 * Takes the props as the user passed them, before `effectiveProps` adds to `config`. They must already match the
 * schema.
 */
export function keycloakViolations(props: KeycloakOwner): readonly Violation[] {
  const keycloak = keycloakOf(props);
  if (keycloak === undefined) return [];
  const own = [
    ...(keycloak.form === 'production' ? productionViolations(keycloak) : developmentViolations(keycloak)),
    ...realmViolations(keycloak),
    ...optionViolations(keycloak),
    ...resourceViolations(keycloak.resources),
  ];
  if (own.length > 0) return below('keycloak', own);
  const config = props.config ?? {};
  return below('config', [...identityViolations(config, keycloak), ...registrarViolations(config, keycloak)]);
}

const violationIf = (isWrong: boolean, path: string, message: string): readonly Violation[] =>
  isWrong ? [{ path, message }] : [];

function developmentViolations(keycloak: KeycloakSettings): readonly Violation[] {
  const forProduction =
    'is for production, which needs database, hostname and tlsSecret; set all three, or leave it out';
  const oneReplica = 'the embedded database serves one replica; set database for more';
  return [
    ...(['hostname', 'tlsSecret', 'ca', 'reachedBy'] as const).flatMap((name) =>
      violationIf(keycloak[name] !== undefined, name, forProduction),
    ),
    ...violationIf((keycloak.replicas ?? 1) > 1, 'replicas', oneReplica),
  ];
}

function productionViolations({ database, hostname, tlsSecret, storage, ca }: KeycloakSettings): readonly Violation[] {
  const required = { 'database.secret': database?.secret, hostname, tlsSecret };
  const caProblem = ca === undefined ? undefined : authoritiesProblem(ca);
  return [
    ...Object.entries(required).flatMap(([path, value]) =>
      violationIf(value === undefined, path, 'is missing; production needs database.secret, hostname and tlsSecret'),
    ),
    ...violationIf(
      storage !== undefined,
      'storage',
      'is for the embedded database; leave it out, since database is set',
    ),
    ...violationIf(caProblem !== undefined, 'ca', caProblem ?? ''),
    ...violationIf(Number(hostname?.split(':')[1]) > 65_535, 'hostname', 'has a port above 65535'),
  ];
}

function realmViolations({ realm }: KeycloakSettings): readonly Violation[] {
  const message = "the operator could take over Keycloak's administrators in the realm master; name another realm";
  return violationIf(realm.toLowerCase() === 'master', 'realm', message);
}

/** The options that the construct sets, or that its Service and its probes rely on. */
const managedOption =
  /^(db|db-url|db-url-(host|port|database)|db-username|hostname|hostname-strict|health-enabled|metrics-enabled|cache|optimized|bootstrap-admin-.*|http-(enabled|host|port|relative-path|management-.*)|https-(port|certificate-file|certificate-key-file))$/;

function optionViolations({ options = {}, database }: KeycloakSettings): readonly Violation[] {
  return Object.keys(options).flatMap((name) => {
    const path = `options.${name}`;
    if (!/^[a-z][-a-z0-9]*$/.test(name))
      return [{ path, message: 'is not a valid option name; write it as on the command line, such as proxy-headers' }];
    const isManaged = managedOption.test(name) || (name === 'db-url-properties' && database?.caSecret !== undefined);
    if (isManaged) return [{ path, message: 'is set by the platform, from the other props of keycloak; leave it out' }];
    const isSecret = /-(password|secret)$/.test(name);
    return violationIf(isSecret, path, 'is a secret, which would appear in the manifest; leave it out');
  });
}

function identityViolations(config: PartialConfig, { url, publicUrl, realm }: KeycloakSettings): readonly Violation[] {
  const endpoints = `${realmUrl({ url, realm })}/protocol/openid-connect`;
  // The values of each setting that are compatible with the bundled Keycloak. An empty string selects the derived
  // default.
  const allowed: Readonly<Record<string, readonly string[]>> = {
    'identity.provider': ['keycloak'],
    'identity.url': [url],
    'identity.realm': [realm],
    'identity.issuer': [realmUrl({ url: publicUrl, realm }), ''],
    'identity.jwksUrl': [`${endpoints}/certs`, ''],
    'identity.clientAuth': ['service-account', 'client-secret'],
    'identity.adminCredentialsSecret': [''],
    'tokenExchange.tokenUrl': [`${endpoints}/token`, ''],
    'clientRegistration.mode': ['operator'],
  };
  return Object.entries(allowed).flatMap(([path, values]) => {
    const value = member(config, ...path.split('.'));
    const uses = values[0] === '' ? 'does not use it' : `uses ${values[0]}`;
    const next = path === 'identity.realm' ? 'set keycloak.realm instead' : 'leave it out';
    const message = `${JSON.stringify(value)} contradicts the prop keycloak, which ${uses}; ${next}, or remove keycloak to use your own provider`;
    return violationIf(value !== undefined && !values.some((each) => each === value), path, message);
  });
}

function registrarViolations({ oauthClients }: PartialConfig, keycloak: KeycloakSettings): readonly Violation[] {
  const rows = oauthClients?.registrars ?? [];
  if (!Array.isArray(rows)) return [{ path: 'oauthClients.registrars', message: 'must be a list' }];
  const message =
    'contradicts the prop keycloak, in whose realm the operator logs in with its ServiceAccount; leave it out';
  return rows.flatMap((row, index) => {
    if (!isRegistrarOf(row, keycloak)) return [];
    const path = `oauthClients.registrars[${index}]`;
    return [
      ...violationIf(Boolean(row.credentialsSecret), `${path}.credentialsSecret`, message),
      ...violationIf((row.kubernetesAlias ?? 'kubernetes') !== 'kubernetes', `${path}.kubernetesAlias`, message),
    ];
  });
}
