/**
 * Makes the injection decision for one pod. It checks eligibility, configuration and conflicts, and builds the injected
 * pod.
 */

import { annotations, spiffeId } from '../../api/names.ts';
import {
  type Components,
  type ContainerName,
  componentsOf,
  containerNames,
  lacksCsiDriver,
  spiffeCsiDriver,
} from '../../config/injection/components.ts';
import { conflictOf, strictConflict } from '../../config/injection/conflicts.ts';
import { type Marker, markerOf } from '../../config/injection/marker.ts';
import { spiffeDemand } from '../../config/injection/spiffe-demand.ts';
import { runtimeConfig, workloadHash } from '../../config/merge-cache.ts';
import { verifyInjected } from './already-injected/verify-injected.ts';
import { explicitWarnings } from './containers/explicit-proxy.ts';
import { whyUntraced } from './containers/trace-variables.ts';
import { eligibility } from './eligibility.ts';
import { inject } from './inject.ts';
import { type Eligible, type EligibleFacts, plannedAdditions, probeWarnings } from './planned-additions.ts';
import { quarantineRefusal } from './quarantine.ts';
import { meshWarnings, riskWarnings } from './risks.ts';
import { scrapeWarnings } from './scrapes.ts';
import { malformation } from './shape.ts';
import { conflictFacts, type DecisionStep, type Judgement, type PodRefusal, type Snapshot } from './snapshot.ts';

/** A pure function that never throws, whatever the pod, its labels or the layers contain. */
export function judge(snapshot: Snapshot): Judgement {
  const judged = judgeInjection(snapshot);
  const refusal = quarantineRefusal(snapshot, judged);
  return refusal === undefined ? judged : denyAt('quarantine', judged.steps, refusal);
}

function judgeInjection(snapshot: Snapshot): Judgement {
  const problem = snapshot.pod === undefined ? undefined : malformation(snapshot.pod);
  if (problem !== undefined) return deny([], { reason: 'InvalidPod', note: `the pod is malformed: ${problem}` });
  const { steps, settled } = eligibility(snapshot);
  const { pod, runtime } = snapshot;
  if (settled?.reason === 'NoAgentRuntime' && pod !== undefined) {
    const marker = markerOf(pod);
    if (marker.state === 'claimed') return alreadyInjected(marker.names, steps);
  }
  if (settled !== undefined) return allow(steps, settled, settled.warning === true ? [settled.note] : []);
  if (pod === undefined || runtime === undefined)
    return allow(steps, { reason: 'NotAPod', note: 'there is no pod' }, []);
  return judgeMarker({ ...snapshot, pod, runtime }, steps);
}

/** Containers added earlier in the same request are trusted. Any other pod that claims to be injected is verified. */
function judgeMarker(snapshot: Eligible, steps: readonly DecisionStep[]): Judgement {
  const marker = markerOf(snapshot.pod);
  if (marker.state === 'forged') return denyAt(markerStep, steps, { reason: 'MarkerForged', note: marker.note });
  if (marker.state === 'claimed' && snapshot.isAddedAtAdmission) return alreadyInjected(marker.names, steps);
  const before =
    marker.state === 'claimed' ? steps : [...steps, passed(markerStep, 'the pod has no injected containers')];
  return judgeConfig(snapshot, before, marker);
}

const markerStep = 'already injected';

function alreadyInjected(names: readonly string[], steps: readonly DecisionStep[]): Judgement {
  const note = `the pod has its injected containers already: ${names.join(', ')}`;
  return allow([...steps, failed(markerStep, note)], { reason: 'AlreadyInjected', note }, []);
}

function judgeConfig(snapshot: Eligible, steps: readonly DecisionStep[], marker: Marker): Judgement {
  const effective = runtimeConfig(snapshot.layers, snapshot.runtime);
  const problems = matchesValidLayers(snapshot) ? [] : snapshot.layers.problems;
  if (problems.length > 0 || 'message' in effective) {
    const all = 'message' in effective ? [...problems, effective] : problems;
    const note = all.map(({ message }) => message).join('; ');
    return denyAt('configuration', steps, { reason: 'ConfigInvalid', note });
  }
  const components = componentsOf(snapshot.pod, effective, snapshot.csiDriver);
  const facts: EligibleFacts = { snapshot, pod: snapshot.pod, effective, components };
  const reached = [...steps, passed('configuration', 'all layers are valid')];
  const judged = marker.state === 'claimed' ? judgeClaim(facts, steps, marker.names) : judgeComponents(facts, reached);
  return { ...judged, components, effective };
}

/**
 * Whether the hash on the pod's template equals the hash of the valid layers alone. If so, a broken layer contributed
 * nothing to this workload, and its new pods can be admitted.
 */
function matchesValidLayers({ pod, runtime, layers }: Eligible): boolean {
  return pod.metadata.annotations?.[annotations.configHash] === workloadHash(layers, runtime);
}

function judgeClaim(facts: EligibleFacts, steps: readonly DecisionStep[], names: readonly ContainerName[]): Judgement {
  const refusal = verifyInjected(facts, names);
  return refusal === undefined ? alreadyInjected(names, steps) : denyAt(markerStep, steps, refusal);
}

function judgeComponents(facts: EligibleFacts, steps: readonly DecisionStep[]): Judgement {
  const chosen = containerNames.filter((name) => facts.components.containers[name].inject);
  if (chosen.length === 0) {
    const note = `nothing to inject: ${sentence(facts.components)}`;
    const tried = [...steps, failed('components', note)];
    const refusal = strictConflict(conflictFacts(facts));
    return refusal === undefined
      ? allow(tried, { reason: 'NothingToInject', note }, spiffeWarnings(facts))
      : deny(tried, refusal);
  }
  const reached = [...steps, passed('components', chosen.join(', '))];
  const added = conflictOf(conflictFacts(facts)) ?? plannedAdditions(facts);
  if ('reason' in added) return denyAt('conflicts', reached, added);
  const note = `injected ${chosen.join(', ')}`;
  const warnings = warningRules.flatMap((rule) => rule(facts));
  return {
    decision: { kind: 'mutate', reason: 'Injected', note, object: inject(facts.pod, added), warnings },
    steps: [...reached, passed('conflicts', 'none: names, ports, users, volumes and the namespace allow it')],
    identity: identityOf(facts),
    untraced: new Map(facts.pod.spec.containers.map((own) => [own.name, whyUntraced(facts, own)])),
  };
}

const warningRules: readonly ((facts: EligibleFacts) => readonly string[])[] = [
  ({ snapshot: { layers } }) => [...(layers.fallbacks ?? []), ...layers.problems.map(({ message }) => message)],
  spiffeWarnings,
  meshWarnings,
  probeWarnings,
  explicitWarnings,
  riskWarnings,
  scrapeWarnings,
  jobWarnings,
];

function identityOf({ snapshot, pod, effective, components }: EligibleFacts): string | undefined {
  if (!components.spiffe.inject) return undefined;
  return spiffeId(effective.config.spiffe.trustDomain, snapshot.namespace, pod.spec.serviceAccountName);
}

function spiffeWarnings({ snapshot, pod, effective }: EligibleFacts): readonly string[] {
  if (!lacksCsiDriver(pod, effective, snapshot.csiDriver)) return [];
  // SPIRE is optional, so a missing driver gets a warning only if something asks for a SPIFFE identity.
  if (snapshot.csiRefusal === undefined && spiffeDemand(effective, pod.metadata.labels) === undefined) return [];
  const why = snapshot.csiRefusal ?? `the cluster has no CSI driver ${spiffeCsiDriver}`;
  return [`SpiffeUnavailable: the pod runs without a SPIFFE identity, ${why}`];
}

function jobWarnings({ snapshot }: EligibleFacts): readonly string[] {
  const { owner, nativeSidecars } = snapshot;
  if (nativeSidecars || (owner?.kind !== 'Job' && owner?.kind !== 'CronJob')) return [];
  return ['on Kubernetes before 1.29 the sidecars keep running when the job has finished, and it never completes'];
}

function sentence({ containers: choices }: Components): string {
  return containerNames.map((name) => `${name}: ${choices[name].reason}`).join('; ');
}

function passed(step: string, reason: string): DecisionStep {
  return { step, passed: true, reason };
}

function failed(step: string, reason: string): DecisionStep {
  return { step, passed: false, reason };
}

function allow(steps: readonly DecisionStep[], { reason, note }: PodRefusal, warnings: readonly string[]): Judgement {
  return { decision: { kind: 'allow', reason, note, warnings }, steps };
}

function deny(steps: readonly DecisionStep[], { reason, note }: PodRefusal): Judgement {
  return { decision: { kind: 'deny', reason, note }, steps };
}

function denyAt(step: string, steps: readonly DecisionStep[], refusal: PodRefusal): Judgement {
  return deny([...steps, failed(step, refusal.note)], refusal);
}
