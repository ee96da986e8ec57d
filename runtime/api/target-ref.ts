/** Defines `targetRef`, the field by which an AgentRuntime or AgentCard refers to its workload. */

import { Type } from 'typebox';

/** There is no namespace field, because the workload is always in the namespace of the resource that refers to it. */
export const TargetRef = Type.Object(
  {
    apiVersion: Type.String({
      minLength: 1,
      maxLength: 317,
      pattern: '^([a-z0-9]([-a-z0-9.]*[a-z0-9])?/)?v[a-z0-9]+$',
      description: 'API version of the workload, for example apps/v1.',
    }),
    kind: Type.String({
      minLength: 1,
      maxLength: 63,
      pattern: '^[A-Z][A-Za-z0-9]*$',
      description: 'Kind of the workload, of letters and digits, beginning with a capital, for example Deployment.',
    }),
    name: Type.String({
      minLength: 1,
      maxLength: 253,
      pattern: '^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$',
      description:
        'Name of the workload, in the namespace of this resource, of lower-case letters, digits, dashes and dots, for example weather.',
    }),
  },
  { description: 'The workload, in the namespace of this resource.' },
);
export type TargetRef = Type.Static<typeof TargetRef>;

/** Returns the API group, such as `apps` for `apps/v1`. The core group is the empty string. */
export function groupOf(apiVersion: string): string {
  const slash = apiVersion.indexOf('/');
  return slash < 0 ? '' : apiVersion.slice(0, slash);
}

/** Whether both references name the same workload. The API version is ignored. */
export function isSameTarget(a: TargetRef, b: TargetRef): boolean {
  return a.kind === b.kind && a.name === b.name && groupOf(a.apiVersion) === groupOf(b.apiVersion);
}
