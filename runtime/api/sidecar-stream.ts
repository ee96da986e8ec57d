/**
 * Defines the stream between a sidecar and the operator: how the sidecar connects, and which messages the two exchange.
 * The operator sends a document for each topic, and the sidecar answers whether it has applied that document.
 */

import { canonicalJson } from '../encoding/canonical-json.ts';
import { sha256Hex } from '../encoding/digest.ts';
import { install } from './names.ts';

/** The port of the stream on the webhooks' Service. Only the leader listens on it. */
export const streamPort = 9444;

/**
 * Returns the DNS name by which pods reach the operator. The name is on the operator's certificate and is the audience
 * of the pods' tokens.
 */
export function operatorHost(of: { readonly namespace: string; readonly webhookService?: string | undefined }): string {
  return `${of.webhookService ?? install.webhookService}.${of.namespace}.svc`;
}

/** The variables and files that the injection webhook gives `envoy-proxy` so that it can reach the operator. */
export const operatorAccess = {
  /** The variable holds `HOST:PORT`. The host is also the audience of the token. */
  addressVariable: 'OPERATOR_ADDRESS',
  /** Tests set this variable to override `directory`. */
  directoryVariable: 'OPERATOR_DIR',
  volume: 'rossoctl-operator',
  directory: '/etc/rossoctl/operator',
  tokenFile: 'token',
  caFile: 'ca.crt',
  /** The key of `configMaps.authBridge` that `caFile` is projected from. */
  caKey: 'operator-ca.crt',
} as const;

/** If a pod is created during a quarantine, this variable of `envoy-proxy` holds the reason. */
export const quarantineVariable = 'QUARANTINE';

/**
 * This argument accompanies `quarantineVariable`. An older sidecar would ignore the variable and serve calls, but it
 * exits when it sees an unknown argument.
 */
export const quarantineFlag = '--require-quarantine-support';

/** The level of this release's sidecar. The level determines which settings a sidecar can apply while it runs. */
export const sidecarLevel = 2;

/** The body of each topic's document. A document always contains the whole state of its topic. */
export interface TopicBodies {
  /** Null means that the agent is not in quarantine. */
  readonly quarantine: { readonly reason: string } | null;
  /**
   * The settings by environment variable. An empty string unsets a variable, and a variable that is missing keeps its
   * current value.
   */
  readonly settings: Readonly<Record<string, string>>;
}

export type Topic = keyof TopicBodies;

/** The topics, with the most urgent first. */
export const topics: readonly Topic[] = ['quarantine', 'settings'];

export interface Fault {
  /** The variable that caused the fault, if it was a single one. */
  readonly setting?: string | undefined;
  readonly sentence: string;
}

/**
 * The result of applying a document. After `waiting` the sidecar keeps retrying, and after `refused` it does not. In
 * both cases the last good version stays in effect.
 */
export type ApplyOutcome =
  | { readonly outcome: 'in-force' }
  | { readonly outcome: 'waiting' | 'refused'; readonly fault: Fault };

/** The first message that a sidecar sends after it connects. */
export interface Hello {
  readonly release: string;
  readonly level: number;
  /** The version in effect for each topic that the sidecar follows. */
  readonly has: Readonly<Partial<Record<Topic, string>>>;
  /** Whether the sidecar understands `HandedKeys`. The operator sends keys only to such sidecars. */
  readonly takesKeys?: boolean | undefined;
}

/**
 * An issuer's keys, which the operator has fetched and passes on to sidecars. This is not a topic, so the sidecar does
 * not answer and no status waits for it.
 */
export interface HandedKeys {
  /** The result of `keySourceOf` for these keys. */
  readonly source: string;
  /** A JSON Web Key Set, as JSON. */
  readonly keySet: string;
  /** The time since the keys were fetched. Unlike a timestamp, an age does not depend on the two clocks agreeing. */
  readonly ageMs: number;
}

/** Returns a hash of everything that a fetch of keys depends on: the URL, and the PEM of any additional trusted CAs. */
export function keySourceOf(url: string, authorities: string): string {
  return sha256Hex(canonicalJson([url, authorities.trim()]));
}

/** A sidecar's answer to the document with this `version`. `has` is the version that is in effect afterwards. */
export type TopicAnswer = ApplyOutcome & { readonly topic: Topic; readonly version: string; readonly has: string };

export function versionOf(body: TopicBodies[Topic]): string {
  return sha256Hex(canonicalJson(body)).slice(0, 16);
}
