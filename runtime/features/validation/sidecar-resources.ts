/** Validates the `sidecarResources` of a new or changed AgentRuntime against the platform's bounds. */

import type { AgentRuntime } from '../../api/agent-runtime.ts';
import type { PlatformConfig } from '../../config/schema/platform.ts';
import { resourceProblems, resourceWarnings } from '../../config/sidecar-resources.ts';
import { member } from '../../encoding/json.ts';

interface Verdict {
  readonly refusal: string | undefined;
  readonly warnings: readonly string[];
}

/**
 * Rejects new values that are out of bounds. An unchanged value that a tightened bound no longer allows gets only a
 * warning, so that other fields can still be edited.
 *
 * `bounds` is undefined while the platform's configuration cannot be read. A value out of bounds is then admitted, and
 * the status reports it later.
 */
export function judgeResources(
  { spec }: AgentRuntime,
  before: AgentRuntime | undefined,
  bounds: PlatformConfig['sidecarResources'] | undefined,
): Verdict {
  const valueAt = (of: unknown, path: string) => member(of, ...path.split('.'));
  const wasWrong = resourceProblems(before?.spec.sidecarResources ?? {}, bounds).map(({ path }) => path);
  const refused = resourceProblems(spec.sidecarResources ?? {}, bounds)
    .filter(({ path }) => !wasWrong.includes(path) || valueAt(spec, path) !== valueAt(before?.spec, path))
    .map(({ path, message }) => `spec.${path}: ${message}.`);
  return {
    refusal: refused.length === 0 ? undefined : refused.join(' '),
    warnings: bounds === undefined ? [] : resourceWarnings(spec.sidecarResources, bounds),
  };
}
