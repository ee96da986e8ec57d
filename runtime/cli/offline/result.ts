/**
 * Describes the result of `rossoctl inject` for one pod, workload or AdmissionReview: the object to print and the lines
 * for standard error.
 */

import { explainConfig } from '../../config/explain.ts';
import type { Layers } from '../../config/layers.ts';
import { mergeLayers } from '../../config/merge.ts';
import type { Judgement } from '../../features/injection/snapshot.ts';
import { textAt } from '../input/parsed-value.ts';

export interface InjectionResult {
  readonly denied: boolean;
  /** Whether the object has sidecars, either newly injected or from before. */
  readonly injected: boolean;
  /** The object to print on standard output. It is absent if the object was denied. */
  readonly object?: unknown;
  /** A summary with the outcome, the reason and a short explanation. */
  readonly line: string;
  readonly warnings: readonly string[];
  /** Computes the lines of `--explain` on demand. */
  readonly explanation: () => readonly string[];
}

/** Builds the result from the webhook's judgement. `object` is printed unless the pod was denied. */
export function injectionResultOf(
  subject: string,
  judgement: Judgement,
  layers: Layers,
  object: unknown,
): InjectionResult {
  const { decision } = judgement;
  const denied = decision.kind === 'deny';
  return {
    denied,
    injected: decision.kind === 'mutate' || decision.reason === 'AlreadyInjected',
    ...(denied ? {} : { object }),
    line: `${subject}: ${words[decision.kind]} (${decision.reason}): ${decision.note}`,
    warnings: [...(decision.warnings ?? []).filter((warning) => warning !== decision.note), ...layers.warnings],
    explanation: () => explanation(judgement, layers),
  };
}

const words: Readonly<Record<Judgement['decision']['kind'], string>> = {
  allow: 'not injected',
  mutate: 'injected',
  deny: 'denied',
};

function explanation(
  { steps, components, effective, identity, untraced }: Judgement,
  layers: Layers,
): readonly string[] {
  const choices = components === undefined ? [] : Object.entries(components.containers);
  const features =
    components === undefined ? [] : Object.entries({ spiffe: components.spiffe, credentials: components.credentials });
  return [
    ...steps.map(({ step, passed, reason }) => `step ${step}: ${passed ? 'passed' : 'stopped'}: ${reason}`),
    ...choices.map(([name, { inject, reason }]) => `container ${name}: ${inject ? 'yes' : 'no'}: ${reason}`),
    ...features.map(([name, { inject, reason }]) => `feature ${name}: ${inject ? 'yes' : 'no'}: ${reason}`),
    ...[...(untraced ?? [])].map(
      ([name, why]) => `OTEL_* variables for ${name}: ${why === undefined ? 'yes' : `no: ${why}`}`,
    ),
    ...(identity === undefined ? [] : [`identity ${identity}`]),
    ...explainConfig(effective ?? mergeLayers(layers)).map((line) => `value ${line}`),
  ];
}

/** Returns `Pod team1/name`, or `Pod team1/prefix-*` for a generated name. The metadata need not be valid. */
export function subjectName(kind: string, namespace: string, metadata: unknown): string {
  const prefix = textAt(metadata, 'generateName');
  return `${kind} ${namespace}/${textAt(metadata, 'name') || (prefix ? `${prefix}*` : '(no name)')}`;
}
