/**
 * Protects quarantines against the loss of the quarantine list. Each quarantined workload has a copy of its entry, the
 * "record", in an annotation. The list has an annotation with the quarantines that it has held, which tells a
 * deliberate release from a lost entry.
 */

import { sha256Hex } from '../encoding/digest.ts';
import { plainText } from '../encoding/plain-text.ts';
import type { KubeObject } from '../engine/types.ts';
import type { ConfigMap } from './kubernetes.ts';
import { annotations } from './names.ts';
import { maxReason, type QuarantineEntry, quarantineKey } from './quarantine.ts';

export type QuarantineRecord = Pick<QuarantineEntry, 'key' | 'reason'>;

/**
 * The quarantines that the list has held, keyed by `idOf`, oldest first. `restored` means that the operator put the
 * entry back.
 */
export type HeldQuarantines = ReadonlyMap<string, 'listed' | 'restored'>;

/**
 * Builds the value of `annotations.quarantine`. It omits the namespace, so it stays valid when a backup is restored
 * into another namespace.
 */
export function recordText({ key, reason }: QuarantineRecord): string {
  return `${key.slice(key.indexOf('.') + 1)}: ${reason}`;
}

/**
 * Parses a workload's record. Any value, even a malformed one, means quarantine. A record can name only an agent in the
 * workload's own namespace.
 */
export function recordOf({ metadata }: KubeObject): QuarantineRecord | undefined {
  const text = metadata.annotations?.[annotations.quarantine];
  if (text === undefined) return undefined;
  const [, runtime = metadata.name ?? '', reason = text] = /^([-._a-z0-9]+): (.*)$/s.exec(text) ?? [];
  return {
    key: quarantineKey(metadata.namespace ?? '', runtime),
    reason: plainText(reason, maxReason) || 'no reason given',
  };
}

export function idOf({ key, reason }: QuarantineRecord): string {
  return sha256Hex(`${key} ${reason}`).slice(0, 16);
}

const restoredMark = '/restored';

/**
 * Parses the list's annotation. It survives the removal of a key, but not when the list is deleted, replaced or
 * restored from an older backup.
 */
export function heldQuarantines(list: ConfigMap | undefined): HeldQuarantines {
  const words = list?.metadata.annotations?.[annotations.heldQuarantines]?.split(' ').filter(Boolean) ?? [];
  return new Map(
    words.map((word) => [word.replace(restoredMark, ''), word.endsWith(restoredMark) ? 'restored' : 'listed']),
  );
}

export function heldText(held: HeldQuarantines): string {
  return [...held].map(([id, how]) => (how === 'restored' ? `${id}${restoredMark}` : id)).join(' ');
}

/**
 * Tells why a record has no entry in the list, if it has none. `released` means that the list held this quarantine and
 * somebody removed its key. `lost` means that this list has never held it.
 */
export function fateOf(record: QuarantineRecord, list: ConfigMap | undefined): 'listed' | 'released' | 'lost' {
  if (Object.hasOwn(list?.data ?? {}, record.key) || Object.hasOwn(list?.binaryData ?? {}, record.key)) return 'listed';
  return heldQuarantines(list).has(idOf(record)) ? 'released' : 'lost';
}
