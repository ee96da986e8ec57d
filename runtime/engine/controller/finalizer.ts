/** Adds and removes a controller's finalizer without touching other finalizers. */

import { keyOf } from '../../encoding/object-key.ts';
import { type CallOptions, type Client, liveReader } from '../client/client.ts';
import { ApiError, isNotFound } from '../errors.ts';
import type { Kind, KubeObject, ObjectRef } from '../types.ts';

export interface FinalizerScope {
  readonly client: Client;
  readonly kind: Kind;
  readonly finalizer: string;
  readonly call: CallOptions;
}

export function hasFinalizer({ metadata }: KubeObject, finalizer: string): boolean {
  return metadata.finalizers?.includes(finalizer) === true;
}

/** Adds the finalizer if it is missing. The patch carries the resourceVersion, so it never overwrites a concurrent one. */
export async function addFinalizer<T extends KubeObject>(object: T, scope: FinalizerScope): Promise<T> {
  if (hasFinalizer(object, scope.finalizer)) return object;
  const { resourceVersion, uid, finalizers: present = [] } = object.metadata;
  const finalizers = [...present, scope.finalizer];
  const target: ObjectRef = { kind: scope.kind, ...keyOf(object), uid };
  const written = await scope.client.mergePatch(target, { metadata: { finalizers, resourceVersion } }, scope.call);
  const metadata = { ...object.metadata, finalizers, resourceVersion: written.metadata.resourceVersion };
  return { ...object, metadata };
}

const tries = 3;

/**
 * Removes the finalizer with a JSON Patch that tests uid and position, and retries if the list has changed. Returns the
 * new resourceVersion, or undefined if the object or the finalizer was already gone.
 */
export async function removeFinalizer(object: KubeObject, scope: FinalizerScope): Promise<string | undefined> {
  const { client, kind, finalizer, call } = scope;
  const target: ObjectRef = { kind, ...keyOf(object) };
  let seen = object;
  for (let attempt = 1; ; attempt += 1) {
    const at = seen.metadata.finalizers?.indexOf(finalizer) ?? -1;
    if (at < 0 || seen.metadata.uid !== object.metadata.uid) return undefined;
    const path = `/metadata/finalizers/${at}`;
    const test = [
      { op: 'test', path: '/metadata/uid', value: object.metadata.uid },
      { op: 'test', path, value: finalizer },
    ];
    try {
      const written = await client.jsonPatch(target, [...test, { op: 'remove', path }], call);
      return written.metadata.resourceVersion;
    } catch (error) {
      if (isNotFound(error)) return undefined;
      if (!isChanged(error) || attempt >= tries) throw error;
      const fresh = await liveReader(client, call.signal).get(kind, target);
      if (fresh === undefined) return undefined;
      seen = fresh;
    }
  }
}

/** The API server responds with 422 to a failed `test` operation, and with 409 to a concurrent write. */
function isChanged(error: unknown): boolean {
  return error instanceof ApiError && (error.status === 422 || error.status === 409);
}
