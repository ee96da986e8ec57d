/** The stream between a sidecar and the operator: where it is, and what is said on it. */

import { canonicalJson } from '../encoding/canonical-json.ts';
import { sha256Hex } from '../encoding/digest.ts';
import { install } from './names.ts';

/** On the Service of the webhooks. Only the replica that holds the Lease listens. */
export const streamPort = 9444;

/** The name by which pods reach the operator. It is on its certificate, and is the audience of their tokens. */
export function operatorHost(of: { readonly namespace: string; readonly webhookService?: string | undefined }): string {
  return `${of.webhookService ?? install.webhookService}.${of.namespace}.svc`;
}

/** What the webhook gives `envoy-proxy`, so that it can reach the operator. */
export const operatorAccess = {
  /** `HOST:PORT`. The host is also the audience of the token. */
  addressVariable: 'OPERATOR_ADDRESS',
  /** For tests: another directory than `directory`. */
  directoryVariable: 'OPERATOR_DIR',
  volume: 'rossoctl-operator',
  directory: '/etc/rossoctl/operator',
  tokenFile: 'token',
  caFile: 'ca.crt',
  /** The key of `configMaps.authBridge` that `caFile` is projected from. */
  caKey: 'operator-ca.crt',
} as const;

/** On `envoy-proxy` of a pod that is created in quarantine: the reason. */
export const quarantineVariable = 'QUARANTINE';

/** An argument beside that variable. Sidecars of earlier releases would ignore the variable and serve, but exit on a second argument. */
export const quarantineFlag = '--require-quarantine-support';

/** Says which settings a sidecar of this release takes while it runs. */
export const sidecarLevel = 2;

/** The whole state of each topic. */
export interface TopicBodies {
  /** Null: the agent is open. */
  readonly quarantine: { readonly reason: string } | null;
  /** By variable. An empty text is "not set"; a variable that is missing stays as it is in force. */
  readonly settings: Readonly<Record<string, string>>;
}

export type Topic = keyof TopicBodies;

/** The most urgent first. */
export const topics: readonly Topic[] = ['quarantine', 'settings'];

export interface Fault {
  /** The variable, if one is to blame. */
  readonly setting?: string | undefined;
  readonly sentence: string;
}

/** With `waiting` the pod goes on trying; with `refused` it does not. Both keep the last good version in force. */
export type Outcome =
  | { readonly outcome: 'in-force' }
  | { readonly outcome: 'waiting' | 'refused'; readonly fault: Fault };

/** What a pod says of itself when it connects. */
export interface Hello {
  readonly release: string;
  readonly level: number;
  /** The version in force, for each topic that it follows. */
  readonly has: Readonly<Partial<Record<Topic, string>>>;
  /** It understands `HandedKeys`. No other pod is sent them. */
  readonly takesKeys?: boolean | undefined;
}

/** An issuer's keys as somebody else has fetched them. This is no topic: it is not answered, and no status waits for it. */
export interface HandedKeys {
  /** By `keySourceOf`. */
  readonly source: string;
  /** A JSON Web Key Set, as JSON. */
  readonly keySet: string;
  /** Since they were fetched. An age does not depend on two clocks being the same. */
  readonly ageMs: number;
}

/** Names all that a fetch of keys depends on: the address, and the PEM of the further authorities that may vouch for it. */
export function keySourceOf(url: string, authorities: string): string {
  return sha256Hex(canonicalJson([url, authorities.trim()]));
}

/** What became of a document. `has` is the version in force at that moment. */
export type Answer = Outcome & { readonly topic: Topic; readonly version: string; readonly has: string };

export function versionOf(body: TopicBodies[Topic]): string {
  return sha256Hex(canonicalJson(body)).slice(0, 16);
}
