/** Keeps the resources that an AgentRuntime sets for its sidecar within the platform's bounds. */

import { isAbove } from './quantity.ts';
import type { PlatformConfig } from './schema/platform.ts';
import type { Violation } from './violation.ts';

type Amounts = Readonly<Partial<Record<string, string>>>;
type Bounds = PlatformConfig['sidecarResources'];
type Resources = PlatformConfig['resources']['envoyProxy'];

/** What an AgentRuntime sets in `spec.sidecarResources`. */
export interface OwnResources {
  readonly requests?: Amounts | undefined;
  readonly limits?: Amounts | undefined;
}

const names = ['cpu', 'memory'] as const;
const sides = ['requests', 'limits'] as const;

/**
 * Reports each value that is outside the bounds, and each request that is above the AgentRuntime's own limit. Without
 * `bounds`, only the second check is made.
 */
export function resourceProblems(own: OwnResources, bounds: Bounds | undefined): readonly Violation[] {
  return names.flatMap((name) => {
    const outside = sides.flatMap((side) => {
      const message = bounds && boundProblem(own[side]?.[name], name, bounds);
      return message === undefined ? [] : [{ path: `sidecarResources.${side}.${name}`, message }];
    });
    const [request = '', limit = ''] = sides.map((side) => own[side]?.[name]);
    if (outside.length > 0 || !isAbove(request, limit)) return outside;
    return [
      {
        path: `sidecarResources.requests.${name}`,
        message: `${request} is above the limit ${limit}; lower the request or raise the limit`,
      },
    ];
  });
}

function boundProblem(
  value: string | undefined,
  name: (typeof names)[number],
  { min, max }: Bounds,
): string | undefined {
  if (value === undefined) return undefined;
  const remedy = (bound: string) =>
    `choose a value from ${min[name]} to ${max[name]}, or have sidecarResources.${bound}.${name} changed in the platform's configuration`;
  if (isAbove(value, max[name])) return `${value} is more than the platform allows; ${remedy('max')}`;
  return isAbove(min[name], value) ? `${value} is less than the platform allows; ${remedy('min')}` : undefined;
}

/**
 * Returns the resources that the sidecar gets. `merged` has the AgentRuntime's values on top of the inherited ones.
 *
 * A later change to the platform must never keep a pod from starting. So a value outside the bounds is clamped, and if
 * a request would exceed its limit, the inherited value is adjusted to match the AgentRuntime's.
 */
export function fittedResources(own: OwnResources, merged: Resources, { min, max }: Bounds): Resources {
  const fitted = { requests: { ...merged.requests }, limits: { ...merged.limits } };
  for (const name of names) {
    for (const side of sides) {
      const value = own[side]?.[name];
      if (value !== undefined) fitted[side][name] = clamped(value, min[name], max[name]);
    }
    const [request, limit] = [fitted.requests[name], fitted.limits[name]];
    if (request === undefined || limit === undefined || !isAbove(request, limit)) continue;
    if (own.limits?.[name] === undefined) fitted.limits[name] = request;
    else fitted.requests[name] = limit;
  }
  return fitted;
}

function clamped(value: string, min: string, max: string): string {
  if (isAbove(value, max)) return max;
  return isAbove(min, value) ? min : value;
}

/**
 * Returns warnings about stored values that the bounds no longer allow. They are shown in the status and at admission.
 */
export function resourceWarnings(own: OwnResources | undefined, bounds: Bounds): readonly string[] {
  return resourceProblems(own ?? {}, bounds).map(
    ({ path, message }) => `spec.${path}: ${message}. Until then, the sidecar gets the nearest allowed value.`,
  );
}
