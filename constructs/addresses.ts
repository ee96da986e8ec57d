/** Computes the two names by which others reach a workload: the URL of its Service, and its OAuth client ID. */

import { type ClientSubject, clientIdentity } from '../runtime/config/injection/oauth-client.ts';
import { compiledDefaults, type PlatformConfig } from '../runtime/config/schema/platform.ts';

export interface ServiceAddress {
  readonly name: string;
  /** Undefined if the namespace is chosen when the manifests are applied. */
  readonly namespace: string | undefined;
  readonly port: number;
}

/** The URL of a Service inside the cluster. Without a namespace it works only for callers in the Service's own namespace. */
export function serviceUrl({ name, namespace, port }: ServiceAddress): string {
  return `http://${namespace === undefined ? name : `${name}.${namespace}.svc`}:${port}`;
}

/** The settings that determine the format of a client ID. An undefined setting takes its default. */
export interface ClientIdSettings {
  readonly clientAuth?: PlatformConfig['identity']['clientAuth'] | undefined;
  readonly trustDomain?: string | undefined;
}

/**
 * Returns the client ID under which the operator registers a workload. It is also the audience of tokens for that
 * workload.
 */
export function clientIdOf(settings: ClientIdSettings, workload: ClientSubject): string {
  const { clientAuth = compiledDefaults.identity.clientAuth, trustDomain = compiledDefaults.spiffe.trustDomain } =
    settings;
  return clientIdentity({ identity: { clientAuth }, spiffe: { trustDomain } }, workload);
}
