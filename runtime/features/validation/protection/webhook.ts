/**
 * The webhook that warns when a Service or a new workload would let callers in without a token. It never denies a
 * request.
 */

import { kinds } from '../../../api/kinds.ts';
import type { Service } from '../../../api/kubernetes.ts';
import { protectionWebhook } from '../../../api/protection-webhook.ts';
import type { AdmissionRequest, Webhook } from '../../../engine/types.ts';
import { rowOf, workloadRows } from '../../../workload/kinds.ts';
import { workloadOf } from '../../../workload/workload.ts';
import { type ProtectionSources, serviceWarnings, workloadWarnings } from './gather.ts';

/**
 * An AgentRuntime, its workload and its Service can be applied in any order, and only the review of the last one sees
 * all three. This webhook covers the cases where the workload or the Service comes last.
 */
export function createProtectionWebhook(sources: ProtectionSources): Webhook {
  const admitted = { kind: 'allow', reason: 'NotChecked', note: 'This webhook only warns.' } as const;
  return {
    ...protectionWebhook,
    kind: [kinds.service, ...workloadRows.map(({ watch }) => watch.kind)],
    otherKinds: admitted,
    review: async (request) => ({ ...admitted, warnings: await warningsOf(request, sources) }),
  };
}

async function warningsOf(
  { object, namespace }: AdmissionRequest,
  sources: ProtectionSources,
): Promise<readonly string[]> {
  if (object === undefined) return [];
  const row = rowOf(object);
  if (row !== undefined) return workloadWarnings(workloadOf(row, object), namespace, sources);
  return await serviceWarnings(object as Service, namespace, sources);
}
