/**
 * Rejects a construct that would put an agent's resources into a system namespace, where the webhooks never inject
 * sidecars.
 */

import { Chart } from 'cdk8s';
import type { IConstruct } from 'constructs';
import type { Violation } from '../runtime/config/violation.ts';
import { agentNamespaceViolations } from './platform/watched-namespaces.ts';

/** Checks the namespace that takes effect: the prop, else the target's, else the chart's. The construct must be in a chart. */
export function chosenNamespaceViolations(
  construct: IConstruct,
  asked?: string,
  ofTarget?: string,
): readonly Violation[] {
  const choices: readonly (readonly [path: string, name: string | undefined])[] = [
    ['namespace', asked],
    ['target', ofTarget],
    ['namespace of the chart', Chart.of(construct).namespace],
  ];
  const [path, name] = choices.find(([, each]) => each !== undefined) ?? [];
  if (path === undefined || name === undefined) return [];
  return agentNamespaceViolations(name, undefined, path, 'choose another');
}
