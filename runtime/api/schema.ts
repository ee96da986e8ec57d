/**
 * Helpers for the TypeBox schemas of custom resources and settings. One schema provides the validation, the TypeScript
 * type and the CRD.
 */

import { type TSchema, Type } from 'typebox';

/**
 * A schema for one of a few strings. It is rendered as `type: string, enum: […]`, because a CRD does not allow
 * TypeBox's usual union.
 */
export function oneOf<const T extends readonly string[]>(values: T, options: Record<string, unknown> = {}) {
  return Type.Unsafe<T[number]>({ type: 'string', enum: [...values], ...options });
}

/** A schema for a map of strings, with limits on the number and length of its values. */
export function stringMap(options: { maxProperties: number; maxLength: number; description?: string }) {
  const { maxLength, ...rest } = options;
  return Type.Unsafe<Readonly<Record<string, string>>>({
    type: 'object',
    additionalProperties: { type: 'string', maxLength },
    ...rest,
  });
}

/** The schema of `status.conditions`. It follows Kubernetes' `metav1.Condition` and is keyed by type. */
export const Conditions = Type.Array(
  Type.Object({
    type: Type.String({
      maxLength: 316,
      pattern: '^[A-Za-z][A-Za-z0-9]*$',
      description: 'Type of the condition.',
    }),
    status: oneOf(['True', 'False', 'Unknown'], { description: 'Whether the condition is true.' }),
    reason: Type.String({
      minLength: 1,
      maxLength: 1024,
      pattern: '^[A-Za-z]([A-Za-z0-9_,:]*[A-Za-z0-9_])?$',
      description: 'Machine-readable reason, in one word.',
    }),
    message: Type.String({ maxLength: 32768, description: 'Human-readable explanation and next step.' }),
    lastTransitionTime: Type.String({ format: 'date-time', description: 'When status last changed.' }),
    observedGeneration: Type.Optional(
      Type.Integer({
        format: 'int64',
        minimum: 0,
        description: 'Generation of the spec that the condition describes.',
      }),
    ),
  }),
  {
    maxItems: 32,
    'x-kubernetes-list-type': 'map',
    'x-kubernetes-list-map-keys': ['type'],
    description: 'Details of the state, one entry per condition type.',
  },
);

export type { TSchema };
