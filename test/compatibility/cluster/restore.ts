/** Puts recorded objects into an API server as they were stored: with their status, their owners and their field managers. */

import { keyOf } from '../../../runtime/encoding/object-key.ts';
import type { Client } from '../../../runtime/engine/client/client.ts';
import type { KubeObject } from '../../../runtime/engine/types.ts';
import { kindOf } from '../../support/operator-platform.ts';

export type Stored = KubeObject & Readonly<Record<string, unknown>>;

export const isOurs = ({ kind }: Stored): boolean => kind.startsWith('Agent');

/** Owners must come before what they own, since each object gets a new UID. */
export async function restore(client: Client, objects: readonly Stored[]): Promise<void> {
  const uids = new Map<string | undefined, string | undefined>();
  for (const each of objects) {
    const object = JSON.parse(JSON.stringify(each).replaceAll(/[\da-f-]{36}/g, (it) => uids.get(it) ?? it)) as Stored;
    const { uid, resourceVersion: _, ...metadata } = object.metadata;
    const ref = { kind: kindOf(object), ...keyOf(object) };
    const created = await client.create(ref.kind, { ...object, metadata } as Stored);
    uids.set(uid, created.metadata.uid);
    if (isOurs(object)) await client.mergePatch(ref, { status: object['status'] }, { subresource: 'status' });
    await client.mergePatch(ref, { metadata: { managedFields: metadata.managedFields } });
  }
}
