/**
 * Builds a snapshot: all the clusters, secrets and listeners that the discovery server offers Envoy at one moment,
 * serialised and ready to send.
 */

import type { Any } from '@bufbuild/protobuf/wkt';
import { sha256Hex } from '../../encoding/digest.ts';
import { packed } from '../grpc/messages.ts';
import { trafficClusters } from './clusters.ts';
import { explicitClusters, explicitListeners } from './explicit.ts';
import type { Intent } from './intent.ts';
import { listeners } from './listeners.ts';
import { type Named, types, typeUrl } from './names.ts';
import { secrets, type TlsIdentity } from './secrets.ts';

export interface Resource {
  readonly name: string;
  readonly any: Any;
}

/** Resources by type URL, in the order in which updates are sent: dependencies first. */
export type XdsSnapshot = ReadonlyMap<string, readonly Resource[]>;

/**
 * Pass `servesTls` without an `identity` to keep inbound TLS enabled after the identity has expired. Envoy then keeps
 * its old certificate, and callers can see that it has expired. Throws an error that names any invalid field.
 */
export function snapshot(
  intent: Intent,
  identity: TlsIdentity | undefined,
  servesTls = identity !== undefined,
): XdsSnapshot {
  return new Map([
    kind(types.cluster, clustersOf(intent, identity)),
    kind(types.secret, intent.mtls === 'disabled' ? [] : secrets(identity)),
    kind(types.listener, listenersOf(intent, servesTls)),
  ]);
}

export function clustersOf(intent: Intent, identity: TlsIdentity | undefined): readonly Named[] {
  return intent.explicit === undefined
    ? trafficClusters(intent, identity)
    : explicitClusters(intent, intent.explicit, identity);
}

export function listenersOf(intent: Intent, hasIdentity: boolean): readonly Named[] {
  return intent.explicit === undefined
    ? listeners(intent, hasIdentity)
    : explicitListeners(intent, intent.explicit, hasIdentity);
}

/** Returns a hash of the resources, so that the version changes only when their content does. */
export function versionOf(resources: readonly Resource[]): string {
  return sha256Hex(resources.map(({ name, any }) => `${name} ${sha256Hex(any.value)}`).join('\n')).slice(0, 16);
}

function kind(type: string, all: readonly Named[]): readonly [string, readonly Resource[]] {
  return [typeUrl(type), all.map((json) => ({ name: json.name, any: packed(type, json) }))];
}
