/** Decisions about configuration: broken layers, what pods need, Pod Security, rollout slots. */

import { expectRows } from './decide-rows.ts';
import { authBridge, configuration, enrolledWorkload, noLayers, otherHash, workload } from './fixtures.ts';
import { broken, proxySidecar, restricted, theDeployment, waiting } from './situations.ts';

expectRows([
  {
    reason: 'a broken layer enrols nothing new',
    given: { configuration: configuration(broken('invalid')) },
    phase: 'Error',
    says: ['ConfigResolved=False/ConfigInvalid', 'Ready=False/ConfigInvalid'],
    message: /team1\/defaults, key config\.yaml, line 3/,
    applies: [],
    events: ['ConfigInvalid'],
  },
  {
    reason: 'an invalid layer leaves the current hash unchanged',
    given: {
      configuration: configuration(broken('unavailable')),
      target: { found: enrolledWorkload({ hash: otherHash }) },
    },
    phase: 'Error',
    says: ['ConfigResolved=False/ConfigUnavailable', 'Ready=False/ConfigUnavailable'],
    applies: [],
  },
  {
    reason: 'a stripped label is restored with the current hash although a layer is invalid',
    given: { configuration: configuration(broken('invalid')), target: { found: workload({ hash: otherHash }) } },
    phase: 'Error',
    says: ['Ready=False/ConfigInvalid'],
    applies: theDeployment,
  },
  {
    reason: 'an ambiguity is a warning and stops nothing',
    given: { configuration: configuration({ ...noLayers, warnings: ['Two ConfigMaps: a, b; a is used'] }) },
    says: ['ConfigResolved=True/ConfigWarning'],
    applies: theDeployment,
    events: ['ConfigWarning', 'Configured'],
  },
  {
    reason: 'a user’s ConfigMap with our name is never written, and is reported',
    given: { authBridge: { ...authBridge(noLayers, true), data: { KEYCLOAK_URL: 'http://mine' } } },
    says: ['ConfigResolved=True/ConfigWarning'],
    applies: theDeployment,
    events: ['ConfigWarning', 'Configured'],
  },
  {
    reason: 'the ConfigMap and the ServiceAccount come before the label',
    given: {
      authBridge: undefined,
      hasServiceAccount: false,
      target: { found: workload({ serviceAccount: 'weather-sa' }) },
    },
    applies: ['ConfigMap rossoctl-authbridge-config', 'ServiceAccount weather-sa', ...theDeployment],
  },
  {
    reason: 'our own ConfigMap follows the configuration',
    given: { target: { found: enrolledWorkload() }, authBridge: { ...authBridge(), data: {} } },
    applies: ['ConfigMap rossoctl-authbridge-config'],
  },
  {
    reason: 'nothing is created in a terminating namespace',
    given: { authBridge: undefined, namespace: { labels: {}, isTerminating: true } },
    applies: theDeployment,
  },
  {
    reason: 'Pod Security refuses proxy-init: not labelled, with the way out',
    given: { namespace: restricted },
    phase: 'Error',
    says: ['Ready=False/PodSecurityConflict', 'TargetResolved=True/TargetFound'],
    message: /authBridgeMode: proxy-sidecar/,
    applies: [],
    events: ['PodSecurityConflict'],
  },
  {
    reason: 'Pod Security refuses proxy-init: an enrolled workload is not rolled',
    given: { namespace: restricted, target: { found: enrolledWorkload({ hash: otherHash }) } },
    phase: 'Error',
    says: ['Ready=False/PodSecurityConflict'],
    applies: [],
  },
  {
    reason: 'mode proxy-sidecar needs nothing that Pod Security refuses',
    given: { namespace: restricted, runtime: proxySidecar },
    applies: theDeployment,
  },
  {
    reason: 'a new hash waits for its turn; a short wait is not reported',
    given: { target: { found: enrolledWorkload({ hash: otherHash }) }, slot: waiting(100) },
    applies: [],
  },
  {
    reason: 'a long wait is RolloutPending',
    given: { target: { found: enrolledWorkload({ hash: otherHash }) }, slot: waiting(5_000) },
    phase: 'Pending',
    says: ['Ready=False/RolloutPending'],
    message: /waits for its turn/,
    applies: [],
    events: [],
  },
  {
    reason: 'a paused rollout names the setting that pauses it',
    given: { target: { found: enrolledWorkload({ hash: otherHash }) }, slot: waiting(5_000, true) },
    phase: 'Pending',
    says: ['Ready=False/RolloutPending'],
    message: /rollout\.paused/,
    applies: [],
  },
  {
    reason: 'with a slot the new hash is written',
    given: { target: { found: enrolledWorkload({ hash: otherHash }) }, slot: { kind: 'held', leftMs: 600_000 } },
    applies: theDeployment,
  },
  {
    reason: 'a workload scaled to zero needs no slot',
    given: { target: { found: enrolledWorkload({ hash: otherHash, replicas: 0 }) } },
    applies: theDeployment,
  },
]);
