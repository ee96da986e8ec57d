/** Responds to an AdmissionReview in the input of `rossoctl inject` as the injection webhook would. */

import { kinds } from '../../api/kinds.ts';
import type { Pod } from '../../api/kubernetes.ts';
import { webhooks } from '../../api/names.ts';
import { MalformedReview, respond } from '../../engine/admission/admission-review.ts';
import type { Webhook } from '../../engine/types.ts';
import { judge } from '../../features/injection/judge.ts';
import type { Judgement } from '../../features/injection/snapshot.ts';
import { notAPod } from '../../features/injection/webhook.ts';
import { CliError } from '../cli-error.ts';
import type { InputDocument } from '../input/documents.ts';
import { textAt } from '../input/parsed-value.ts';
import type { OfflineCluster } from '../offline/offline-snapshot.ts';
import { type InjectionResult, injectionResultOf, subjectName } from '../offline/result.ts';

/** Returns the response and the steps of the decision. Throws `CliError` if the AdmissionReview is malformed. */
export async function reviewed(
  document: InputDocument,
  cluster: OfflineCluster,
  defaultNamespace: string,
): Promise<InjectionResult> {
  // These initial values remain if the request is not about a pod, because `review` is then not called.
  let judgement: Judgement = { decision: notAPod, steps: [{ step: 'pod', passed: false, reason: notAPod.note }] };
  let namespace = defaultNamespace;
  let metadata: unknown;
  const webhook: Webhook<Pod> = {
    ...webhooks.inject,
    kind: kinds.pod,
    otherKinds: notAPod,
    review: (request) => {
      namespace = request.namespace || textAt(request.object, 'metadata', 'namespace') || defaultNamespace;
      metadata = (request.object ?? request.oldObject)?.metadata;
      judgement = judge(cluster.snapshot({ ...request, namespace }));
      return Promise.resolve(judgement.decision);
    },
  };
  const response = await respond(document.object, webhook).catch((error: unknown) => {
    throw error instanceof MalformedReview ? new CliError(`${document.origin}: ${error.message}`) : error;
  });
  const subject = `AdmissionReview of ${subjectName('Pod', namespace, metadata)}`;
  return { ...injectionResultOf(subject, judgement, cluster.layers(namespace), response), object: response };
}
