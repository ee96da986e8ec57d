/** Validates the props of an AgentRuntime or AgentCard against the resource's own schema. */

import { Construct } from 'constructs';
import { type TObject, type TProperties, type TSchema, Type } from 'typebox';
import { TargetRef } from '../../runtime/api/target-ref.ts';
import type { Violation } from '../../runtime/config/violation.ts';
import { NamespaceName, ObjectName } from './prop-schemas.ts';
import { below, propViolations } from './refusal.ts';

/**
 * Returns the schema of the construct's props: the resource's spec with `target` instead of `targetRef`, plus `name`
 * and `namespace`.
 */
export function targetedSchema({ properties }: { readonly properties: Readonly<Record<string, TSchema>> }): TObject {
  const { targetRef: _, ...specSchemas } = properties;
  return Type.Object({
    target: TargetRef,
    ...specSchemas,
    name: Type.Optional(ObjectName),
    namespace: Type.Optional(NamespaceName),
  } as TProperties);
}

/** Accepts any value, because not every caller is type-checked. */
export function targetedViolations(schema: TObject, props: unknown): readonly Violation[] {
  const { target, ...rest } = (props ?? {}) as Readonly<Record<string, unknown>>;
  const others = propViolations(schema, { ...rest, target: {} });
  if (typeof target !== 'object' || target === null) {
    const message = 'is missing; give the workload: a construct, or { apiVersion, kind, name }';
    return [{ path: 'target', message }, ...others];
  }
  const { apiVersion, kind, name } = target as Readonly<Record<string, unknown>>;
  // A construct has many other members, but a plain reference may have only these three.
  const reference = Construct.isConstruct(target) ? { apiVersion, kind, name } : target;
  return [...others, ...below('target', propViolations(TargetRef, reference))];
}
