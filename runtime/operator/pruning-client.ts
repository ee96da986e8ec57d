/** Wraps a client to drop the fields that an outdated CRD lacks, so that the other fields are still applied. */

import { type PruningSchema, pruned } from '../api/schema-pruning.ts';
import type { Client } from '../engine/client/client.ts';
import type { Fragment, Kind } from '../engine/types.ts';

/**
 * Server-side apply rejects the whole object if one field is unknown, so without pruning the operator could write no
 * status under an older CRD. `olderSchema` returns the cluster's schema for a kind whose CRD is outdated, and undefined
 * for any other kind.
 */
export function pruningClient(client: Client, olderSchema: (kind: Kind) => PruningSchema | undefined): Client {
  return {
    ...client,
    apply: (fragment, options) => client.apply(known(fragment, olderSchema(fragment.kind)), options),
  };
}

function known({ kind, body }: Fragment, schema: PruningSchema | undefined): Fragment {
  if (schema === undefined) return { kind, body };
  // The schema does not describe these common fields.
  const { apiVersion, kind: name, metadata, ...rest } = body;
  return { kind, body: { ...(pruned(rest, schema) as object), apiVersion, kind: name, metadata } };
}
