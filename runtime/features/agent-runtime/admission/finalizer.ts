/** Gives a new AgentRuntime its finalizer before it is stored, which saves the controller a write. */

import { finalizer } from '../../../api/names.ts';
import type { AdmissionDecision, KubeObject } from '../../../engine/types.ts';
import { type Reason, unchanged } from './judge.ts';

/** The finalizer is left out in a namespace that the operator does not watch, because nothing would ever remove it. */
export function withFinalizer(runtime: KubeObject, isWatched: boolean): AdmissionDecision {
  if (!isWatched) return unchanged('NotWatched', 'the operator does not see the AgentRuntimes of the namespace');
  const { finalizers = [] } = runtime.metadata;
  if (finalizers.includes(finalizer)) return unchanged('FinalizerSet', 'the AgentRuntime has the finalizer already');
  return {
    kind: 'mutate',
    reason: 'FinalizerSet' satisfies Reason,
    note: `the AgentRuntime gets the finalizer ${finalizer}`,
    object: { ...runtime, metadata: { ...runtime.metadata, finalizers: [...finalizers, finalizer] } },
  };
}
