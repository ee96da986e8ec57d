/** The copy of a quarantine on its workload, and how the list of closed agents tells a release from the loss of an entry. */

import { sha256Hex } from '../encoding/digest.ts';
import { plainText } from '../encoding/plain-text.ts';
import type { KubeObject } from '../engine/types.ts';
import type { ConfigMap } from './kubernetes.ts';
import { annotations } from './names.ts';
import { maxReason, type QuarantineEntry, quarantineKey } from './quarantine.ts';

export type QuarantineRecord = Pick<QuarantineEntry, 'key' | 'reason'>;

/** By `idOf`, the oldest first. `restored`: the operator has put the entry back. */
export type HeldQuarantines = ReadonlyMap<string, 'listed' | 'restored'>;

/** The value of `annotations.quarantine`. It names no namespace, so it still holds after a restore into another one. */
export function recordText({ key, reason }: QuarantineRecord): string {
  return `${key.slice(key.indexOf('.') + 1)}: ${reason}`;
}

/** Any value closes, and only an agent of the workload's own namespace. */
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

/** Removing a key leaves this annotation. Deleting or replacing the list, or restoring an older one, does not. */
export function heldQuarantines(list: ConfigMap | undefined): HeldQuarantines {
  const words = list?.metadata.annotations?.[annotations.heldQuarantines]?.split(' ').filter(Boolean) ?? [];
  return new Map(
    words.map((word) => [word.replace(restoredMark, ''), word.endsWith(restoredMark) ? 'restored' : 'listed']),
  );
}

export function heldText(held: HeldQuarantines): string {
  return [...held].map(([id, how]) => (how === 'restored' ? `${id}${restoredMark}` : id)).join(' ');
}

/** `released`: the list has held this quarantine, and somebody has removed its key. `lost`: the list has never held it. */
export function fateOf(record: QuarantineRecord, list: ConfigMap | undefined): 'listed' | 'released' | 'lost' {
  if (Object.hasOwn(list?.data ?? {}, record.key) || Object.hasOwn(list?.binaryData ?? {}, record.key)) return 'listed';
  return heldQuarantines(list).has(idOf(record)) ? 'released' : 'lost';
}
