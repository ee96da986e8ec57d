/**
 * Determines where the injected containers of an incoming pod came from. They are either part of its template and must
 * be verified, or this webhook added them earlier in the same request and Kubernetes is now calling it again.
 */

import { kinds, targetKinds } from '../../../api/kinds.ts';
import type { Pod, PodTemplate } from '../../../api/kubernetes.ts';
import { annotations } from '../../../api/names.ts';
import { groupOf } from '../../../api/target-ref.ts';
import { ourNamesIn } from '../../../config/injection/marker.ts';
import type { Kind, KubeObject } from '../../../engine/types.ts';
import { rowOf } from '../../../workload/kinds.ts';
import { declaredController, type Owner } from '../../../workload/owner.ts';

/** The controllers that create pods from a template, with their ServiceAccounts. */
const podControllers = Object.freeze([
  { kind: kinds.replicaSet as Kind, account: 'replicaset-controller' },
  ...targetKinds.flatMap(({ object, controllerAccount: account }) =>
    account === undefined ? [] : [{ kind: object, account }],
  ),
]);

/**
 * Returns the kind and name of the object that holds the pod's template, or undefined unless `user` is the pod's own
 * controller. A StatefulSet may still create pods from an older template, so the ControllerRevision named on the pod is
 * used.
 */
export function templateOf(pod: Pod, user: string): { readonly kind: Kind; readonly name: string } | undefined {
  const owner = declaredController(pod);
  const controller = podControllers.find(
    ({ kind }) => owner?.kind === kind.kind && groupOf(owner.apiVersion) === groupOf(kind.apiVersion),
  );
  const account = `system:serviceaccount:kube-system:${controller?.account}`;
  if (owner === undefined || controller === undefined) return undefined;
  if (user !== account && user !== 'system:kube-controller-manager') return undefined;
  if (controller.kind !== kinds.statefulSet) return { kind: controller.kind, name: owner.name };
  const revision = pod.metadata.labels?.['controller-revision-hash'];
  return revision === undefined ? undefined : { kind: kinds.controllerRevision, name: revision };
}

/**
 * Like `templateOf`, for the operator's own dry runs. The operator builds such a pod directly from the workload's
 * template, and puts the workload's uid in the owner reference.
 */
export function templateOfDryRun(owner: Owner): ReturnType<typeof templateOf> {
  if ('none' in owner) return undefined;
  const row = rowOf({ apiVersion: `${owner.group}/v1`, kind: owner.kind ?? '' });
  return row && { kind: row.watch.kind, name: owner.name };
}

/** An object that contains a pod template. A ControllerRevision has its StatefulSet's template under `data`. */
type TemplateSource = KubeObject & {
  readonly spec?: { readonly template?: PodTemplate };
  readonly data?: { readonly spec?: { readonly template?: PodTemplate } };
};

/**
 * Whether the injected containers were added during admission, which is the case if the template has neither the
 * injection annotation nor any of their names. Such containers are trusted even if other webhooks have changed them
 * since.
 */
export function wasAddedAtAdmission(pod: Pod, source: KubeObject): boolean {
  const { uid, template } = templateIn(source as TemplateSource);
  if (!Array.isArray(template?.spec?.containers) || uid === undefined || uid !== declaredController(pod)?.uid)
    return false;
  return template.metadata?.annotations?.[annotations.injected] === undefined && ourNamesIn(template).length === 0;
}

/** The template and the uid of the workload that it belongs to. */
function templateIn(source: TemplateSource): {
  readonly uid: string | undefined;
  readonly template: PodTemplate | undefined;
} {
  return source.kind === kinds.controllerRevision.kind
    ? { uid: declaredController(source)?.uid, template: source.data?.spec?.template }
    : { uid: source.metadata.uid, template: source.spec?.template };
}
