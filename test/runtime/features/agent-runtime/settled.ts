/** A settled AgentRuntime, and helpers that edit it or change its layers. */

import type { AgentRuntimeSpec } from '../../../../runtime/api/agent-runtime.ts';
import type { Layers } from '../../../../runtime/config/layers.ts';
import type { PartialConfig } from '../../../../runtime/config/schema/platform.ts';
import type { Observed } from '../../../../runtime/features/agent-runtime/observed.ts';
import { after, configuration, noLayers, observed, planOf, runtime, type WorkloadShape, workload } from './fixtures.ts';

export const layers = (values: PartialConfig, more: Layers = noLayers): Layers => ({
  ...more,
  config: [{ source: { layer: 'platform', where: 'platform' }, values }],
});

export interface Given {
  readonly spec?: Partial<AgentRuntimeSpec>;
  readonly workload?: WorkloadShape;
  readonly layers?: Layers;
  readonly pods?: Observed['pods'];
}

/** Enrolled, and reconciled until the plan is empty. */
export function settled(given: Given = {}): Observed {
  const of = runtime({ spec: given.spec ?? {} });
  const before = observed({
    runtime: of,
    target: { found: workload(given.workload) },
    configuration: configuration(given.layers ?? noLayers, of),
    pods: given.pods ?? [],
  });
  return reconciled(reconciled(before));
}

export function edited(state: Observed, spec: Partial<AgentRuntimeSpec>, of: Layers = noLayers): Observed {
  const { metadata } = state.runtime;
  const next = { ...state.runtime, spec: { ...state.runtime.spec, ...spec } };
  const edit = { ...next, metadata: { ...metadata, generation: (metadata.generation ?? 0) + 1 } };
  return { ...state, runtime: edit, configuration: configuration(of, edit) };
}

export const reconfigured = (state: Observed, of: Layers): Observed => ({
  ...state,
  configuration: configuration(of, state.runtime),
  slot: { kind: 'held', leftMs: 1 },
});

/** Whether the pod template gets another hash. */
export const restarts = (state: Observed) =>
  planOf(state).apply?.some(({ body }) => body.kind !== 'ConfigMap') === true;
export const reconciled = (state: Observed) => after(state, planOf(state));
