/** Validates the resource requests and limits of a container. */

import { Type } from 'typebox';
import { isAbove } from '../../runtime/config/quantity.ts';
import { Quantities } from '../../runtime/config/schema/platform.ts';
import type { Violation } from '../../runtime/config/violation.ts';
import { keyViolations, resourceNames } from './map-keys.ts';

/** Requests and limits in Kubernetes' own quantities. */
export interface ResourceQuantities {
  /** Resources reserved for the container, for example `{ cpu: '100m', memory: '128Mi' }`. */
  readonly requests: Readonly<Record<string, string>>;
  /** The maximum amount of each resource that the container may use. */
  readonly limits: Readonly<Record<string, string>>;
}

export const Resources = Type.Object({ requests: Quantities, limits: Quantities });

/** Checks what the schema cannot: unknown resource names, and requests above their limits. */
export function resourceViolations(resources: Partial<ResourceQuantities> | undefined): readonly Violation[] {
  const { requests = {}, limits = {} } = resources ?? {};
  return [
    ...keyViolations('resources.requests', requests, resourceNames),
    ...keyViolations('resources.limits', limits, resourceNames),
    ...Object.entries(requests).flatMap(([name, request]) => {
      const limit = limits[name];
      if (limit === undefined || !isAbove(request, limit)) return [];
      const message = `the request ${request} is above the limit ${limit}; raise resources.limits.${name}, or ask for less`;
      return [{ path: `resources.requests.${name}`, message }];
    }),
  ];
}
