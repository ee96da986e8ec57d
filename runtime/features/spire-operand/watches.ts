/** The watches on the operands and their CRDs, and which of them a cluster needs. */

import { kinds } from '../../api/kinds.ts';
import type { CustomResourceDefinition } from '../../api/kubernetes.ts';
import { readable } from '../../api/readable.ts';
import { member } from '../../encoding/json.ts';
import type { Reader, Watch } from '../../engine/types.ts';
import { byRole, definitionName, type Operand, operandKinds, operandName, operandVersion, roles } from './kinds.ts';

/** A CRD as it is cached. Its large schema is replaced by the few `facts` that the controller needs. */
export interface Definition extends CustomResourceDefinition {
  readonly facts?: {
    readonly isEstablished: boolean;
    /** Whether objects of the version that we write have `spec.trustDomain`. The parent has it from release 1.0 on. */
    readonly hasTrustDomain: boolean;
    /**
     * Whether `spec.bundleConfigMap` has a validation rule. In the released CRDs, that rule makes the field immutable.
     */
    readonly isBundleImmutable: boolean;
  };
}

export const definitions = byRole(
  (role): Watch<Definition> => ({
    id: `definition-of-${operandKinds[role].plural}`,
    kind: kinds.customResourceDefinition,
    name: definitionName(role),
    keep,
  }),
);

export const operands = byRole(
  (role): Watch<Operand> => ({ id: operandKinds[role].plural, kind: operandKinds[role], name: operandName }),
);

/**
 * Returns the watches that are needed in addition to the one on the parent's CRD. The operands are watched only once
 * all their CRDs are served.
 */
export function neededWatches(reader: Reader): readonly Watch[] {
  if (reader.list(definitions.parent)[0]?.facts?.hasTrustDomain !== true) return [];
  const others = roles.filter((role) => role !== 'parent').map((role) => definitions[role]);
  const served = readable(() => roles.every((role) => isServed(reader.list(definitions[role])[0])));
  return 'value' in served && served.value ? [...others, ...Object.values(operands)] : others;
}

function isServed(definition: Definition | undefined): boolean {
  return definition?.facts?.isEstablished === true && definition.metadata.deletionTimestamp === undefined;
}

function keep(definition: Definition): Definition {
  const { apiVersion, kind } = definition;
  const { managedFields: _fields, annotations: _annotations, ...metadata } = definition.metadata;
  const established = entry(member(definition, 'status', 'conditions'), 'type', 'Established');
  const version = entry(definition.spec?.['versions'], 'name', operandVersion);
  const root = member(version, 'served') === true ? member(version, 'schema', 'openAPIV3Schema') : undefined;
  const spec = member(root, 'properties', 'spec');
  const isOpen = member(spec ?? root, 'x-kubernetes-preserve-unknown-fields') === true;
  const facts = {
    isEstablished: member(established, 'status') === 'True',
    hasTrustDomain: isOpen || member(spec, 'properties', 'trustDomain') !== undefined,
    isBundleImmutable: member(spec, 'properties', 'bundleConfigMap', 'x-kubernetes-validations') !== undefined,
  };
  return { apiVersion, kind, metadata, facts };
}

function entry(list: unknown, key: string, value: string): unknown {
  return Array.isArray(list) ? list.find((item) => member(item, key) === value) : undefined;
}
