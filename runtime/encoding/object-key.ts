/**
 * Identifies a Kubernetes object by its namespace and name, either as a pair or as one string for messages and map
 * keys.
 */

/** An object's metadata, a key or a reference. The name is optional only because it is optional in metadata. */
interface Named {
  readonly namespace?: string | undefined;
  readonly name?: string | undefined;
}

export function keyOf({
  metadata: { namespace, name = '' },
}: {
  readonly metadata: Named;
}): Named & { readonly name: string } {
  return { namespace, name };
}

/**
 * Returns `NAMESPACE/NAME`, or the name alone for a cluster-scoped object. Neither part can contain a slash, so two
 * objects of one kind never share a text.
 */
export function keyText({ namespace, name = '' }: Named): string {
  return namespace === undefined ? name : `${namespace}/${name}`;
}
