/** Decisions about the target: found, missing, unsupported, claimed twice, reverted by another writer. */

import { labels, managedBy } from '../../../../runtime/api/names.ts';
import { expectRows } from './decide-rows.ts';
import { enrolledWorkload, inKubeSystem, otherHash, runtime, workload } from './fixtures.ts';
import { theDeployment } from './situations.ts';

expectRows([
  {
    reason: 'a first enrolment labels at once',
    given: {},
    says: [
      'TargetResolved=True/TargetFound',
      'ConfigResolved=True/ConfigResolved',
      'PodsInjected=Unknown/PodsAwaited',
      'SpiffeReady=Unknown/SidecarsSilent',
    ],
    message: /^Deployment weather-agent is enrolled as agent\.$/,
    applies: theDeployment,
    events: ['Configured'],
  },
  {
    reason: 'an enrolled workload is left alone',
    given: { target: { found: enrolledWorkload() } },
    applies: [],
  },
  {
    reason: 'a missing target is pending, with the next step',
    given: { target: { missing: true } },
    phase: 'Pending',
    says: ['TargetResolved=False/TargetNotFound', 'Ready=False/TargetNotFound', 'ConfigResolved=True/ConfigResolved'],
    message: /Deployment weather-agent does not exist in namespace team1\. Create it/,
    applies: [],
    events: ['TargetNotFound'],
  },
  {
    reason: 'in a Kubernetes system namespace nothing is written, and that is reported',
    given: { runtime: inKubeSystem() },
    phase: 'Error',
    says: ['TargetResolved=False/SystemNamespace', 'Ready=False/SystemNamespace'],
    message: /^kube-system is Kubernetes' own namespace, where no pod is ever injected.* another namespace\.$/,
    applies: [],
    events: ['SystemNamespace'],
  },
  {
    reason: 'in the operator’s own namespace nothing is written, whatever the workload needs',
    given: { operatorNamespace: 'team1', authBridge: undefined, hasServiceAccount: false },
    phase: 'Error',
    says: ['TargetResolved=False/SystemNamespace', 'Ready=False/SystemNamespace'],
    message: /^team1 is the operator's own namespace/,
    applies: [],
  },
  {
    reason: 'a workload in a system namespace that we did not enrol keeps its labels',
    given: { operatorNamespace: 'team1', target: { found: workload({ labels: { [labels.managedBy]: managedBy } }) } },
    phase: 'Error',
    says: ['Ready=False/SystemNamespace'],
    applies: [],
  },
  {
    reason: 'a missing target in a system namespace is not waited for',
    given: { operatorNamespace: 'team1', target: { missing: true } },
    phase: 'Error',
    says: ['Ready=False/SystemNamespace'],
  },
  {
    reason: 'an unsupported kind is for a person to correct',
    given: { target: { unsupported: 'v1 Pod cannot be a target; supported are apps/v1 Deployment' } },
    phase: 'Error',
    says: ['TargetResolved=False/TargetUnsupported', 'Ready=False/TargetUnsupported'],
    message: /supported are apps\/v1 Deployment/,
    applies: [],
    events: ['TargetUnsupported'],
  },
  {
    reason: 'a Job that has started cannot be labelled',
    given: { target: { found: workload({ kind: 'Job', status: { startTime: 'x' } }) } },
    phase: 'Error',
    says: ['TargetResolved=False/TargetImmutable', 'Ready=False/TargetImmutable'],
    message: /Delete the Job and create it again/,
    applies: [],
    events: ['TargetImmutable'],
  },
  {
    reason: 'a selector that asks for another type can never be satisfied',
    given: {
      target: {
        found: workload({
          spec: { selector: { matchLabels: { [labels.type]: 'tool' } } },
          templateLabels: { [labels.type]: 'tool' },
        }),
      },
    },
    phase: 'Error',
    says: ['TargetResolved=False/TargetImmutable', 'Ready=False/TargetImmutable'],
    message: /selector of Deployment weather-agent/,
    applies: [],
  },
  {
    reason: 'a suspended Job that never started can',
    given: { target: { found: workload({ kind: 'Job', spec: { suspend: true } }) } },
    applies: ['Job weather-agent'],
  },
  {
    reason: 'a Job enrolled in time stays Active after it has started, also when the configuration changes',
    given: { target: { found: enrolledWorkload({ kind: 'Job', hash: otherHash, status: { startTime: 'x' } }) } },
    says: ['TargetResolved=True/TargetFound'],
    applies: [],
  },
  {
    reason: 'a CronJob takes effect at its next run, without a slot in the rollout',
    given: { target: { found: enrolledWorkload({ kind: 'CronJob', hash: otherHash }) } },
    applies: ['CronJob weather-agent'],
  },
  {
    reason: 'the younger of two loses and writes nothing',
    given: { siblings: [runtime({ name: 'older', created: '2025-01-01T00:00:00Z' })] },
    phase: 'Error',
    says: ['TargetResolved=True/TargetFound', 'Ready=False/DuplicateTarget'],
    message: /AgentRuntime older is older/,
    applies: [],
    events: ['DuplicateTarget'],
  },
  {
    reason: 'the older of two wins',
    given: { siblings: [runtime({ name: 'younger', created: '2026-06-01T00:00:00Z' })] },
    applies: theDeployment,
  },
  {
    reason: 'of two of the same second the smaller uid wins',
    given: { siblings: [runtime({ name: 'a' })] },
    phase: 'Error',
    says: ['Ready=False/DuplicateTarget'],
    applies: [],
  },
  {
    reason: 'a change of type is immediate',
    given: {
      target: {
        found: enrolledWorkload({ labels: { [labels.type]: 'tool' }, templateLabels: { [labels.type]: 'tool' } }),
      },
    },
    applies: theDeployment,
  },
  {
    reason: 'one removal by hand is simply repaired',
    given: { target: { found: enrolledWorkload({ templateLabels: { [labels.type]: '' } }) } },
    applies: theDeployment,
  },
  {
    reason: 'a field conflict pauses us and names the other',
    given: { conflict: { kind: 'paused', forMs: 10_000, isNew: true, manager: 'argocd-controller' } },
    phase: 'Error',
    says: ['Ready=False/FieldConflict'],
    message: /^Field manager "argocd-controller" keeps undoing/,
    applies: [],
    events: ['FieldConflict'],
  },
  {
    reason: 'on probation we apply and still say so',
    given: { conflict: { kind: 'probation', forMs: 120_000, manager: '' } },
    phase: 'Error',
    says: ['Ready=False/FieldConflict'],
    message: /^Another actor keeps/,
    applies: theDeployment,
  },
]);
