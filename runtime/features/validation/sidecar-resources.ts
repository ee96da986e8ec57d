/** Judges the resources that a new or changed AgentRuntime sets for its sidecar. */

import type { AgentRuntime } from '../../api/agent-runtime.ts';
import type { PlatformConfig } from '../../config/schema/platform.ts';
import { resourceProblems, resourceWarnings } from '../../config/sidecar-resources.ts';
import { member } from '../../encoding/json.ts';

interface Verdict {
  readonly refusal: string | undefined;
  readonly warnings: readonly string[];
}

/**
 * A stored value that a lowered bound no longer allows gets only a warning, so that other fields can still be changed. `bounds`
 * is undefined while the platform's configuration cannot be read; the status then reports a value that is outside them.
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
