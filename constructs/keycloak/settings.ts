/**
 * Fills in the defaults of the prop `keycloak`, and derives the platform configuration that points the operator and the
 * sidecars at that Keycloak.
 */

import { bundledKeycloak, callerPodLabels, keycloakPodLabels } from '../../runtime/api/bundled-keycloak.ts';
import { install, namespaceNameLabel } from '../../runtime/api/names.ts';
import { realmKey, realmUrl } from '../../runtime/config/providers.ts';
import type { RegistrarText } from '../../runtime/config/schema/oauth-clients.ts';
import type { PartialConfig } from '../../runtime/config/schema/platform.ts';
import { isEqualJson } from '../../runtime/encoding/json.ts';
import { type KeycloakProps, keycloakImage } from './props.ts';

/** The props of the platform that concern its Keycloak. */
export interface KeycloakOwner {
  readonly keycloak?: KeycloakProps | boolean | undefined;
  readonly namespace?: string | undefined;
  readonly config?: PartialConfig | undefined;
}

export interface KeycloakSettings extends KeycloakProps {
  readonly form: 'development' | 'production';
  readonly namespace: string;
  readonly image: string;
  readonly realm: string;
  readonly caller: boolean;
  /** Where pods reach Keycloak. */
  readonly url: string;
  /** The base of the issuer's URL. */
  readonly publicUrl: string;
}

/** Undefined if the platform installs no Keycloak. */
export function keycloakOf({ keycloak, namespace = install.namespace }: KeycloakOwner): KeycloakSettings | undefined {
  if (keycloak === undefined || keycloak === false) return undefined;
  const props = keycloak === true ? {} : keycloak;
  const form = props.database === undefined ? 'development' : 'production';
  return {
    ...props,
    form,
    namespace,
    image: props.image ?? keycloakImage,
    realm: props.realm ?? 'rossoctl',
    caller: props.caller ?? form === 'development',
    ...addressesOf(props, namespace),
  };
}

function addressesOf({ hostname, reachedBy }: KeycloakProps, namespace: string): { url: string; publicUrl: string } {
  const { name, ports } = bundledKeycloak;
  const service = `${name}.${namespace}.svc`;
  if (hostname === undefined) {
    const url = `http://${service}:${ports.http}`;
    return { url, publicUrl: url };
  }
  // Keycloak leaves the default port out of its issuer.
  const publicUrl = `https://${hostname.replace(/:443$/, '')}`;
  return { url: reachedBy === 'service' ? `https://${service}:${ports.https}` : publicUrl, publicUrl };
}

/** Adds the identity provider and its registrar to `config`. Applying it to its own result changes nothing. */
export function configWithKeycloak(config: PartialConfig, keycloak: KeycloakSettings): PartialConfig {
  const { url, publicUrl, realm, ca } = keycloak;
  const { identity = {}, oauthClients = {} } = config;
  return {
    ...config,
    identity: {
      ...identity,
      url,
      realm,
      clientAuth: identity.clientAuth ?? 'service-account',
      ...(publicUrl !== url && { issuer: realmUrl({ url: publicUrl, realm }) }),
      ...(ca !== undefined && { ca: withAuthority(identity.ca ?? '', ca) }),
    },
    oauthClients: { ...oauthClients, registrars: withRegistrar(oauthClients.registrars ?? [], keycloak) },
  };
}

function withAuthority(others: string, ca: string): string {
  const own = `${ca.replaceAll(/[\r\uFEFF]/g, '').trim()}\n`;
  return others.includes(own) ? others : `${others.trim()}\n${own}`.trimStart();
}

/**
 * Adds a registrar for the bundled realm, unless the user has already listed one. The caller is registered as a login
 * client, so each of its tokens is valid only for the agent that it was requested for.
 */
function withRegistrar(listed: readonly RegistrarText[], { url, realm, caller }: KeycloakSettings): RegistrarText[] {
  const isOwn = (row: RegistrarText): boolean => isRegistrarOf(row, { url, realm });
  const rows = listed.some(isOwn) ? listed : [{ url, realm }, ...listed];
  return rows.map((row) =>
    caller && isOwn(row) ? { ...row, loginClients: including(row.loginClients?.slice(), bundledKeycloak.caller) } : row,
  );
}

/**
 * Adds the NetworkPolicy peers that let verified agents reach Keycloak, and that let the pod of `rossoctl call` reach
 * an agent from the agent's own namespace.
 */
export function configWithKeycloakPeers(config: PartialConfig, { namespace, caller }: KeycloakSettings): PartialConfig {
  const { networkPolicy = {} } = config;
  const server = {
    namespaceSelector: { matchLabels: { [namespaceNameLabel]: namespace } },
    podSelector: { matchLabels: keycloakPodLabels },
  };
  const callerPod = { podSelector: { matchLabels: callerPodLabels } };
  return {
    ...config,
    networkPolicy: {
      ...networkPolicy,
      egressTo: including(networkPolicy.egressTo, server),
      ...(caller && { ingressFrom: including(networkPolicy.ingressFrom, callerPod) }),
    },
  };
}

/**
 * Appends `item` unless the list already has it. A value that is not a list is returned unchanged, so that the
 * validation of `config` reports it.
 */
function including<T>(list: T[] = [], item: T): T[] {
  return !Array.isArray(list) || list.some((each) => isEqualJson(each, item)) ? list : [...list, item];
}

/** Returns true if the registrar is for this realm. The row may not have been validated yet. */
export function isRegistrarOf(row: RegistrarText, realm: Pick<KeycloakSettings, 'url' | 'realm'>): boolean {
  return typeof row?.url === 'string' && realmKey(row) === realmKey(realm);
}
