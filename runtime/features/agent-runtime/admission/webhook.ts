/**
 * The mutating webhook on workloads. If an AgentRuntime names a workload, the webhook enrols it as it is created and
 * keeps it enrolled when it is updated.
 */

import { kinds } from '../../../api/kinds.ts';
import { webhooks } from '../../../api/names.ts';
import { readable } from '../../../api/readable.ts';
import type { Webhook } from '../../../engine/types.ts';
import { workloadRows } from '../../../workload/kinds.ts';
import { agentRuntimes } from '../../../workload/watches.ts';
import { withFinalizer } from './finalizer.ts';
import { gather, type Sources } from './gather.ts';
import { judge, unchanged } from './judge.ts';

const notAWorkload = Object.freeze(
  unchanged('NotAWorkload', 'the request is not about a workload that can be enrolled'),
);

/**
 * The webhook also sets the finalizer on a new AgentRuntime. It never writes to the cluster. It is registered with
 * `failurePolicy: Ignore`, so after a failure the object is stored unchanged and the controller makes the same changes
 * later.
 */
export function createEnrolmentWebhook(sources: Sources): Webhook {
  return {
    ...webhooks.enrol,
    kind: [...workloadRows.map(({ watch }) => watch.kind), kinds.agentRuntime],
    otherKinds: notAWorkload,
    review: async (request) => {
      const { operation, object, namespace, name } = request;
      if (operation === 'CREATE' && object?.kind === kinds.agentRuntime.kind) {
        return withFinalizer(object, 'value' in readable(() => sources.reader.get(agentRuntimes, { namespace, name })));
      }
      const gathered = await gather(request, sources);
      return gathered === undefined ? notAWorkload : judge(gathered);
    },
  };
}
