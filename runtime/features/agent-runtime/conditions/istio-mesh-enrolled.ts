/**
 * Computes the `IstioMeshEnrolled` condition from the labels of the namespace and the pod template. The labels do not
 * show whether Istio is actually running.
 */

import { type DesiredCondition, runtimeCondition } from '../../../api/conditions.ts';
import { meshExclusion, missingAmbientLabels } from '../../../api/istio.ts';
import { labels } from '../../../api/names.ts';
import type { Observed } from '../observed.ts';

const condition = runtimeCondition('IstioMeshEnrolled');

export function istioMeshEnrolled({
  meshNamespace,
  target,
}: Pick<Observed, 'meshNamespace' | 'target'>): readonly DesiredCondition[] {
  if (meshNamespace === undefined) return [];
  const mode = labels.istioDataplaneMode;
  if ('found' in target && target.found.templateLabels[mode] === 'none') {
    const { kind, name } = target.found.ref;
    const message = `The pod template of ${kind} ${name} has the label ${mode}=none, which keeps its pods out of Istio's ambient mesh.`;
    return [condition('False', 'OptedOut', message)];
  }
  const it = `Namespace ${meshNamespace.name}`;
  const missing = missingAmbientLabels(meshNamespace);
  const exclusion = meshExclusion(meshNamespace);
  if (exclusion !== undefined) {
    const left = missing.includes(mode)
      ? ''
      : ` It still has the label ${mode}=ambient; if that stays, remove it yourself.`;
    const message = `${it} has ${exclusion.cause}, so the operator does not label it for Istio's ambient mode.${left}`;
    return [condition('False', exclusion.reason, message)];
  }
  if (missing.length > 0) {
    const message = `${it} lacks ${missing.join(' and ')}. If that lasts, the log of the operator's controller istiomesh says why. The operator needs permission to patch the Namespace.`;
    return [condition('False', 'LabelsMissing', message)];
  }
  const message = `${it} is labelled for Istio's ambient mode. The operator does not check whether Istio is running. NetworkPolicies that name ports must also allow TCP 15008.`;
  return [condition('True', 'NamespaceLabeled', message)];
}
