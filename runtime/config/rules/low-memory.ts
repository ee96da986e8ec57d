/**
 * Detects a memory limit that is too low for the sidecar to run. It is a warning and not an error, because existing
 * configurations may already contain such a limit.
 */

import { isAbove } from '../quantity.ts';

/** Roughly the memory that an idle sidecar uses. At 40Mi, Node runs out of heap while it loads the program. */
const idle = '80Mi';

/**
 * Returns a warning if `path` is the sidecar's memory limit and `value` is too low. The path may be in a configuration
 * layer or in the spec of an AgentRuntime.
 */
export function lowMemory(path: string, value: string): string | undefined {
  const isLimit = /(resources\.envoyProxy|sidecarResources)\.limits\.memory$/.test(path);
  if (!isLimit || !isAbove(idle, value)) return undefined;
  return `${value} is less than the ${idle} that an idle sidecar needs, so it will run out of memory; set 256Mi or more`;
}
