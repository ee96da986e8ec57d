/**
 * Looks for unlabelled pods when a workload's status counts more pods than carry our label. Either such pods were
 * created before the enrolment, or the count is out of date.
 */

import { kinds } from '../../api/kinds.ts';
import { labels } from '../../api/names.ts';
import { type ClusterView, podsByRuntime } from '../../diagnosis/agent-states.ts';
import type { LiveReader } from '../../engine/types.ts';
import { rowOf } from '../../workload/kinds.ts';
import { selectorOf, selectorText } from '../../workload/selector.ts';
import { workloadOf } from '../../workload/workload.ts';

/**
 * Each workload costs one request. Beyond this limit, as when a whole fleet is being enrolled, the workloads' own
 * counts are trusted.
 */
const maxWorkloads = 32;

export async function withUnlabelledPods(view: ClusterView, reader: LiveReader): Promise<ClusterView> {
  const labelled = podsByRuntime(view);
  const seen = new Map(
    view.runtimes.map((runtime) => {
      const { kind, name } = runtime.spec.targetRef;
      return [`${runtime.metadata.namespace} ${kind} ${name}`, labelled.get(runtime)?.length ?? 0];
    }),
  );
  const withMissingPods = view.workloads.flatMap((object) => {
    const row = rowOf(object);
    const count = seen.get(`${object.metadata.namespace} ${object.kind} ${object.metadata.name}`) ?? Infinity;
    return row !== undefined && row.pods(object).existing > count ? [workloadOf(row, object)] : [];
  });
  const found = withMissingPods.slice(0, maxWorkloads).flatMap((workload) => {
    const { namespace, uid } = workload;
    const selector = selectorText(selectorOf(workload));
    if (selector === '') return [];
    const listed = reader.list(kinds.pod, { namespace, labels: `${selector},!${labels.type}` });
    return [listed.then((pods) => [uid, pods] as const)];
  });
  return { ...view, unlabelledPods: new Map(await Promise.all(found)) };
}
