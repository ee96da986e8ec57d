/** Detects a memory limit at which the sidecar cannot run. It only causes a warning, because earlier releases accepted any limit. */

import { isAbove } from '../quantity.ts';

/** About what an idle sidecar uses. At 40Mi Node runs out of heap while it loads the program. */
const idle = '80Mi';

/** `path` is that of a value in a configuration layer or in the spec of an AgentRuntime. */
export function lowMemory(path: string, value: string): string | undefined {
  const isLimit = /(resources\.envoyProxy|sidecarResources)\.limits\.memory$/.test(path);
  if (!isLimit || !isAbove(idle, value)) return undefined;
  return `${value} is less than the ${idle} that an idle sidecar needs, so it will run out of memory; set 256Mi or more`;
}
