/** Puts a scheduling gate in a workload's pod template, so that no pod starts before the platform has decided on its sidecars. */

import type { ApiObject } from 'cdk8s';
import { targetKinds } from '../runtime/api/kinds.ts';
import { labels, protectionGate } from '../runtime/api/names.ts';
import { mergePatched } from '../runtime/encoding/merge-patch.ts';
import { type PlainObject, recordAt, recordOf } from './pods-in-object.ts';

/**
 * Adds the gate by wrapping `toJson`, so that it runs after the user's patches and keeps any other gates. A JSON patch
 * could do neither. A template that opts out of injection gets no gate, because its pods never reach the webhook that
 * removes it.
 */
export function addSchedulingGate(workload: ApiObject): void {
  const toJson = workload.toJson.bind(workload);
  workload.toJson = () => withGate(toJson() as PlainObject);
}

/** Whether the pod template of this synthesized workload has the gate. */
export function hasSchedulingGate(workload: unknown): boolean {
  return gatesOf(workload).some((gate) => recordOf(gate)['name'] === protectionGate);
}

function withGate(workload: PlainObject): PlainObject {
  const path = templatePathOf(workload);
  const template = recordAt(workload, path);
  const isOptedOut = recordAt(template, ['metadata', 'labels'])[labels.inject] === 'disabled';
  if (isOptedOut || template['spec'] === undefined || hasSchedulingGate(workload)) return workload;
  const spec: PlainObject = { schedulingGates: [...gatesOf(workload), { name: protectionGate }] };
  return mergePatched(
    workload,
    path.reduceRight<PlainObject>((inner, step) => ({ [step]: inner }), { spec }),
  );
}

function gatesOf(workload: unknown): readonly unknown[] {
  const { schedulingGates } = recordAt(workload, [...templatePathOf(workload), 'spec']);
  return Array.isArray(schedulingGates) ? schedulingGates : [];
}

export function templatePathOf(workload: unknown): readonly string[] {
  return targetKinds.find(({ kind }) => kind === recordOf(workload)['kind'])?.templatePath ?? ['spec', 'template'];
}
