/**
 * The base class of the platform's admission policies. It creates a ValidatingAdmissionPolicy and the binding that
 * enforces it.
 */

import { Construct } from 'constructs';
import { platformObject } from '../platform/platform-objects.ts';
import type { WatchedNamespaces } from '../platform/watched-namespaces.ts';

interface AdmissionPolicyProps {
  /** Name of the policy and its binding. */
  readonly name: string;
  readonly component: string;
  readonly spec: Readonly<Record<string, unknown>>;
}

export abstract class AdmissionPolicy extends Construct {
  protected constructor(scope: Construct, id: string, { name, component, spec }: AdmissionPolicyProps) {
    super(scope, id);
    const common = { apiVersion: 'admissionregistration.k8s.io/v1', name, component };
    const policy = platformObject(this, 'policy', { ...common, kind: 'ValidatingAdmissionPolicy', content: { spec } });
    const binding = platformObject(this, 'binding', {
      ...common,
      kind: 'ValidatingAdmissionPolicyBinding',
      content: { spec: { policyName: name, validationActions: ['Deny'] } },
    });
    binding.addDependency(policy);
  }
}

/**
 * Returns the part of a policy's spec that applies `rule` in the watched namespaces. If the policy cannot be evaluated,
 * the request is denied.
 */
export function matchingWatched(watched: WatchedNamespaces, rule: ResourceRule) {
  return {
    failurePolicy: 'Fail',
    matchConstraints: {
      matchPolicy: 'Equivalent',
      namespaceSelector: watched.selector,
      resourceRules: [{ ...rule, scope: 'Namespaced' }],
    },
  };
}

type ResourceRule = Readonly<Record<'apiGroups' | 'apiVersions' | 'operations' | 'resources', readonly string[]>>;
