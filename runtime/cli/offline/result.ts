/** What the command says about one subject: the object to print, and the lines for people. */

import { explainConfig } from '../../config/explain.ts';
import type { Layers } from '../../config/layers.ts';
import { mergeLayers } from '../../config/merge.ts';
import type { Judgement } from '../../features/injection/snapshot.ts';
import { textAt } from '../input/parsed-value.ts';

export interface InjectionResult {
  readonly denied: boolean;
  /** Whether it has its sidecars, newly injected or not. */
  readonly injected: boolean;
  /** Printed on standard output; absent for what was denied. */
  readonly object?: unknown;
  /** One line: outcome, reason, sentence. */
  readonly line: string;
  readonly warnings: readonly string[];
  /** For `--explain`; worked out only then. */
  readonly explanation: () => readonly string[];
}

/** The outcome of a judged pod; `object` is what to print when it was not denied. */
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

/** `Pod team1/name`, or `Pod team1/prefix-*` for a generated name. The metadata may be unvalidated. */
export function subjectName(kind: string, namespace: string, metadata: unknown): string {
  const prefix = textAt(metadata, 'generateName');
  return `${kind} ${namespace}/${textAt(metadata, 'name') || (prefix ? `${prefix}*` : '(no name)')}`;
}
