/** Computes the `TargetResolved`, `ConfigResolved` and `Ready` conditions of an AgentRuntime. */

import { type DesiredCondition, targetReasons } from '../../../api/conditions.ts';
import { configMaps, labels, managedBy } from '../../../api/names.ts';
import { sentences } from '../../../encoding/sentence.ts';
import type { Observed } from '../observed.ts';
import { blockedBy, configurationObstacle, type EnrolmentObstacle } from '../obstacles.ts';
import { isMadeByUs } from '../prerequisites.ts';
import type { EnrolmentStep } from '../step.ts';

export function targetCondition({ target, runtime }: Observed, { obstacle }: EnrolmentStep): DesiredCondition {
  if (obstacle !== undefined && targetReasons.some((reason) => reason === obstacle.reason)) {
    return blockedBy('TargetResolved', obstacle);
  }
  const { kind, name } = 'found' in target ? target.found.ref : runtime.spec.targetRef;
  const message = `${kind} ${name} was found in namespace ${runtime.metadata.namespace ?? ''}.`;
  return { type: 'TargetResolved', status: 'True', reason: 'TargetFound', message };
}

export function configCondition(observed: Observed): DesiredCondition {
  const { configuration } = observed;
  const type = 'ConfigResolved';
  if (configuration.kind === 'broken') return blockedBy(type, configurationObstacle(configuration));
  const warnings = [...configuration.warnings, ...foreignConfigMap(observed)];
  return warnings.length === 0
    ? { type, status: 'True', reason: 'ConfigResolved', message: 'All configuration layers were read and merged.' }
    : { type, status: 'True', reason: 'ConfigWarning', message: sentences(warnings) };
}

/** Warns if a user has created a ConfigMap with the name that the operator needs. The operator never overwrites it. */
function foreignConfigMap({ authBridge, runtime }: Observed): readonly string[] {
  if (authBridge === undefined || isMadeByUs(authBridge)) return [];
  const { name } = configMaps.authBridge;
  return [
    `ConfigMap ${runtime.metadata.namespace ?? ''}/${name} was not made by the operator (it lacks ${labels.managedBy}: ${managedBy}), so the operator does not update it. Sidecars read their settings from it. Rename it so that the operator can create its own.`,
  ];
}

export function readyCondition(obstacle: EnrolmentObstacle | undefined, whenReady: string): DesiredCondition {
  const type = 'Ready';
  if (obstacle === undefined) return { type, status: 'True', reason: 'Configured', message: whenReady };
  return blockedBy(type, obstacle);
}
