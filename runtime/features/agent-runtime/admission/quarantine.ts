/**
 * Detects changes to a quarantined workload that would let its pods bypass the injection webhook or the proxy. The
 * workload webhook denies those changes.
 */

import { isDeepStrictEqual } from 'node:util';
import { annotations, labels } from '../../../api/names.ts';
import { enrolled } from '../../../workload/enrolment.ts';
import type { Workload } from '../../../workload/workload.ts';

/**
 * Returns a clause that says how the change would bypass the quarantine, or undefined if it would not. All other
 * changes are allowed, so that the agent can be fixed before it is released. `before` is undefined on CREATE.
 */
export function quarantineBypass(
  workload: Workload,
  before: Workload | undefined,
  hasRuntime: boolean,
): string | undefined {
  const templateOf = ({ row, object }: Workload) => row.template(object);
  // An export is restored with its enrolment, so the injection webhook refuses its pods until the AgentRuntime is back.
  const isRestored =
    before === undefined && enrolled(workload).complete && !(annotations.injected in workload.templateAnnotations);
  if (!hasRuntime && !isRestored && !isDeepStrictEqual(templateOf(workload), before && templateOf(before))) {
    return 'no AgentRuntime names it, so its new pods would have no sidecars';
  }
  const isOptedOut = (one: Workload | undefined) => one?.templateLabels[labels.inject] === 'disabled';
  if (isOptedOut(workload) && !isOptedOut(before)) return `the label ${labels.inject}: disabled would open its pods`;
  const excluding = [annotations.outboundPortsExclude, annotations.inboundPortsExclude].find((name) => {
    const ports = workload.templateAnnotations[name] ?? '';
    return ports !== '' && ports !== before?.templateAnnotations[name];
  });
  return excluding && `the annotation ${excluding} would open ports of its pods`;
}
