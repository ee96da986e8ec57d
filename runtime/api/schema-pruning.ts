/** Prunes a value to a structural schema, because server-side apply rejects unknown fields instead of dropping them. */

/** The keywords that determine which fields are kept. */
export interface PruningSchema {
  readonly properties?: Readonly<Record<string, PruningSchema>>;
  readonly items?: PruningSchema;
  readonly additionalProperties?: PruningSchema | boolean;
  readonly 'x-kubernetes-preserve-unknown-fields'?: boolean;
}

/** Returns a copy of `value` without the fields that the schema does not declare, at any depth. */
export function pruned(value: unknown, schema: PruningSchema): unknown {
  if (Array.isArray(value)) return value.map((item: unknown) => pruned(item, schema.items ?? {}));
  if (typeof value !== 'object' || value === null) return value;
  const { properties = {}, additionalProperties, 'x-kubernetes-preserve-unknown-fields': isOpen } = schema;
  const others = typeof additionalProperties === 'object' ? additionalProperties : undefined;
  const known = Object.entries(value).flatMap(([key, child]: [string, unknown]): readonly [string, unknown][] => {
    const of = Object.hasOwn(properties, key) ? properties[key] : others;
    if (of !== undefined) return [[key, pruned(child, of)]];
    return isOpen === true || additionalProperties === true ? [[key, child]] : [];
  });
  return Object.fromEntries(known);
}
