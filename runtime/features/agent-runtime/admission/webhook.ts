/** The mutating webhook on workloads: one that an AgentRuntime names is enrolled as it is created, and stays so when it is changed. */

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
 * Also sets the finalizer of a new AgentRuntime. Never writes. It is registered with `failurePolicy: Ignore`: on failure the object is
 * stored unchanged and the controller does the same.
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
