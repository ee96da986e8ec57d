/** Chooses the pods and workloads that `rossoctl inject` prints, and explains why it leaves out the others. */

import { labels } from '../../api/names.ts';
import { declaredController, matches } from '../../workload/owner.ts';
import type { NamespacedObject } from '../offline/cluster-state.ts';
import type { OfflineCluster } from '../offline/offline-snapshot.ts';
import { subjectName } from '../offline/result.ts';
import { ownerOfPods } from './enrol.ts';

export interface Subjects {
  readonly pods: readonly NamespacedObject[];
  readonly workloads: readonly NamespacedObject[];
  /** One sentence for each pod or workload that is not printed. */
  readonly leftOut: readonly string[];
}

export function subjectsOf(cluster: OfflineCluster): Subjects {
  const { pods, workloads, reviews } = cluster.state;
  const all = [...pods, ...workloads];
  const hasApplication = all.some((each) => !isHelmTest(each));
  const titles = new Set(workloads.map(titleOf));
  const owned = pods.map((pod) => ({ pod, owner: cluster.podOwner(pod.object, pod.namespace) }));
  const podsByOwner = Map.groupBy(owned, ({ pod, owner }) => `${pod.namespace}/${'none' in owner ? '' : owner.name}`);

  function whyLeftOut(placed: NamespacedObject): string | undefined {
    const { object, namespace } = placed;
    const isPod = object.kind === 'Pod';
    const owner = isPod ? cluster.podOwner(object, namespace) : ownerOfPods(object, namespace);
    const isTargeted = cluster.runtimeFor(owner, namespace) !== undefined;
    if (hasApplication && isHelmTest(placed) && !isTargeted) return 'only helm test runs it';
    if (isPod) return undefined;
    if (reviews.length > 0) return 'the input has an AdmissionReview, so it only stands for the state of the cluster';
    const controller = declaredController(object);
    const parent = controller && subjectName(controller.kind, namespace, controller);
    if (parent !== undefined && titles.has(parent)) return `it belongs to ${parent}`;
    if ('none' in owner) return undefined;
    const { apiVersion, kind } = object;
    const target = owner.kind === kind ? { apiVersion, kind, name: owner.name } : undefined;
    const own = (podsByOwner.get(`${namespace}/${owner.name}`) ?? []).filter(
      (each) => target === undefined || matches(each.owner, target),
    );
    // A pod from before the enrolment does not show its effect, so it does not replace its workload in the output.
    const shown = own.find(({ pod }) => !isTargeted || pod.object.metadata.labels?.[labels.type] !== undefined);
    return shown && `its ${titleOf(shown.pod)} is shown in its place`;
  }

  const reasons = new Map(all.map((each) => [each, whyLeftOut(each)]));
  const isShown = (each: NamespacedObject) => reasons.get(each) === undefined;
  return {
    pods: pods.filter(isShown),
    workloads: workloads.filter(isShown),
    leftOut: [...reasons].flatMap(([each, why]) => (why === undefined ? [] : `${titleOf(each)}: left out: ${why}`)),
  };
}

function titleOf({ object, namespace }: NamespacedObject): string {
  return subjectName(object.kind, namespace, object.metadata);
}

/**
 * Whether the object is only a Helm test hook. The annotation is a list, and `test-success` is the hook's name in Helm
 * 2.
 */
function isHelmTest({ object }: NamespacedObject): boolean {
  const hooks = object.metadata.annotations?.['helm.sh/hook']?.split(',');
  return hooks?.every((hook) => /^test(-success)?$/.test(hook.trim())) ?? false;
}
