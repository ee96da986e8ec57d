/**
 * Computes the `ConfigPropagated` condition, which says whether every running sidecar has the current settings. It
 * summarises the states from `propagation/pod-states.ts`. Its messages contain no counts, because each change of a
 * count would cost a status write.
 */

import { type DesiredCondition, runtimeCondition } from '../../../api/conditions.ts';
import { namesVersions, versionsInForce } from '../../../api/frozen-messages.ts';
import { containers } from '../../../api/names.ts';
import { streamPort } from '../../../api/sidecar-stream.ts';
import type { SidecarState } from '../../../api/sidecars-page.ts';
import { noSidecars, type PodSettings, settingOf } from '../../../config/injection/pod-settings.ts';
import type { Workload } from '../../../workload/workload.ts';
import type { EnrolmentObstacle } from '../obstacles.ts';
import { faultySetting } from '../propagation/fault.ts';
import { outdatedAmong, type PodState } from '../propagation/pod-states.ts';
import type { DesiredPod } from '../rollout/outdated.ts';
import { newPodsMessage } from './pod-messages.ts';

export interface PropagationInput {
  readonly workload: Workload;
  /** The states of the injected pods, sorted by name. */
  readonly states: readonly PodState[];
  readonly current: DesiredPod | undefined;
  /** The obstacle that keeps a change from reaching the pods, if there is one. */
  readonly heldBy: EnrolmentObstacle | undefined;
  /** The value of `status.configuredPods`, which is frozen during a rollout. */
  readonly configuredPods: number;
  readonly isRolling: boolean;
  /** Why pods must not be restarted now. This text replaces the advice to restart them. */
  readonly hold?: string | undefined;
  /** The operator's port for sidecars is open. */
  readonly isListening: boolean;
  /** What the status last reported for this same workload. */
  readonly previous: DesiredCondition | undefined;
  /** The AgentRuntime was edited after the status was last written. */
  readonly isEdited: boolean;
}

const condition = runtimeCondition('ConfigPropagated');

/** Returns undefined if no pod has the proxy and new pods would not get one. */
export function configPropagated(input: PropagationInput): DesiredCondition | undefined {
  const { previous, states, current } = input;
  const getsProxy = current === undefined ? previous !== undefined : hasProxy(current.settings);
  if (!getsProxy && !states.some(({ pod }) => pod.hasProxy)) return undefined;
  const problem = rules.map((rule) => rule(input)).find((found) => found !== undefined);
  const unheard = having(input, 'unheard');
  if (unheard.length === 0) return problem ?? inForce(input);
  return keptAfterFailover(input, problem) ?? problem ?? propagating(unheard);
}

/**
 * Keeps the previous condition after a failover, until the pods have reconnected. A condition that is True is kept only
 * if it names the versions that are wanted now.
 */
function keptAfterFailover({ previous, states, isEdited }: PropagationInput, problem: DesiredCondition | undefined) {
  if (previous === undefined || isEdited) return undefined;
  // Advice to restart is never carried over, because it may no longer be safe.
  if (problem !== undefined && previous.reason === 'NewPodsOnly') return undefined;
  const isStillTrue = problem === undefined && namesVersions(previous, versionsOf(states));
  return previous.status === 'False' || isStillTrue ? previous : undefined;
}

function hasProxy(settings: PodSettings): boolean {
  return settings !== noSidecars && settingOf(settings, containers.envoyProxy) === 'true';
}

/** There can be several versions, because pods of one workload may have been built differently. */
function versionsOf(states: readonly PodState[]): readonly string[] {
  return [...new Set(states.flatMap(({ pod }) => pod.wanted?.version ?? []))].sort();
}

/**
 * The first rule that applies is reported. Rules about a missing live change come before rules about states that can
 * last without harm.
 */
const rules: readonly ((input: PropagationInput) => DesiredCondition | undefined)[] = [
  (input) => blocked(input, 'refused'),
  (input) => blocked(input, 'waiting'),
  heldBack,
  behind,
  disconnected,
  older,
  needsNewPods,
];

function having({ states }: PropagationInput, wanted: SidecarState): readonly PodState[] {
  return states.filter(({ state }) => state === wanted);
}

const untilFixed = 'Until then, only changes to audiences, routes and open paths take effect.';

function blocked(input: PropagationInput, state: 'refused' | 'waiting'): DesiredCondition | undefined {
  const pods = having(input, state);
  const { pod, blocked: first } = pods[0] ?? {};
  if (first === undefined) return undefined;
  const { topic, wanted, fault } = first;
  const setting = input.current && faultySetting(fault, input.current.configuration.effective);
  const blame = setting === undefined ? '' : `${setting.name} (${setting.where}): `;
  const why = `${pods.length > 1 ? `${pod?.name} says: ` : ''}${blame}${fault.sentence.replace(/\.$/, '')}.`;
  const version = `Version ${wanted} of the ${topic}`;
  if (state === 'refused') {
    const message = `${version} was refused by ${named(pods)}, where the last good one stays in force: ${why} Correct or revert the change. ${untilFixed}`;
    return condition('False', 'Refused', message);
  }
  const message = `${version} does not work yet in ${named(pods)}, where the last good one stays in force: ${why} Fix that, or revert the change. ${untilFixed}`;
  return condition('False', 'Waiting', message);
}

function heldBack(input: PropagationInput): DesiredCondition | undefined {
  const { heldBy } = input;
  if (heldBy !== undefined) {
    const message = `A change is held back. Condition Ready says why, with reason ${heldBy.reason}. ${otherChanges(input)}`;
    return condition('False', 'HeldBack', message);
  }
  if (having(input, 'held-back').length === 0) return undefined;
  const message =
    'The operator cannot read everything that it should send, so pods keep their current settings. To see why, run: rossoctl doctor';
  return condition('False', 'HeldBack', message);
}

/**
 * Says what happens to other changes while one is held back. Pods still get every setting that does not depend on the
 * obstacle, on top of the last good values of a broken layer.
 */
function otherChanges({ states, current }: PropagationInput): string {
  if (current === undefined)
    return "Until then, running pods receive only changes to the AgentRuntime's audiences, open paths and task time.";
  const lacking = states.filter(({ pod: { hasProxy: isProxied, entry, wanted, fallback } }) => {
    const version = (wanted ?? fallback)?.version;
    return isProxied === true && (version === undefined || entry?.topics.settings?.inForce !== version);
  });
  return `All other live settings are ${lacking.length === 0 ? 'in force in every pod' : `not confirmed by ${named(lacking)}`}.`;
}

function behind(input: PropagationInput): DesiredCondition | undefined {
  const pods = having(input, 'behind');
  return pods.length === 0 ? undefined : keptDuringRollout(propagating(pods), input);
}

function propagating(pods: readonly PodState[]): DesiredCondition {
  const message = `The current configuration is not confirmed yet by ${named(pods)}. To see each pod, run: rossoctl proxy-status`;
  return condition('False', 'Propagating', message);
}

/** The reason `Disconnected` stays while pods are replaced by new ones that have not connected either. */
function disconnected(input: PropagationInput): DesiredCondition | undefined {
  const pods = having(input, 'disconnected');
  const isAnyConnected = input.states.some(({ pod }) => pod.entry?.isConnected);
  const lasts = input.previous?.reason === 'Disconnected' && !isAnyConnected && having(input, 'starting').length > 0;
  if (pods.length === 0 && !lasts) return undefined;
  const who = isAnyConnected
    ? `The operator has no connection from ${named(pods)}`
    : 'No pod has a connection to the operator';
  const step = input.isListening
    ? `Let pods reach the operator's streamPort, by default TCP ${streamPort}. The log of envoy-proxy shows the error. If it shows none, set images.envoyProxy to the operator's release.`
    : "The operator's port for sidecars is turned off, or cannot be opened. If it cannot be opened, rossoctl doctor says so.";
  const message = `${who}. Without a connection, a running pod receives no changes. ${step}`;
  return keptDuringRollout(condition('False', 'Disconnected', message), input);
}

/**
 * An older sidecar that lacks no change is reported only once `configuredPods` is set, so that it adds no status write
 * to an enrolment.
 */
function older(input: PropagationInput): DesiredCondition | undefined {
  if (!having(input, 'older').some(({ isCurrent }) => !isCurrent || input.configuredPods > 0)) return undefined;
  const { kind, name } = input.workload.ref;
  const message = `Pods of ${kind} ${name} were injected by an earlier release, and take changes only when they are replaced. Condition PodsInjected says whether they are outdated.`;
  return condition('False', 'OlderSidecars', message);
}

function needsNewPods({ states, workload, isRolling, hold }: PropagationInput): DesiredCondition | undefined {
  const pods = outdatedAmong(states);
  return pods.length === 0
    ? undefined
    : condition('False', 'NewPodsOnly', newPodsMessage(workload, pods, isRolling, hold));
}

/** Keeps the previous message during a rollout, because the pod names in it would change with every replaced pod. */
function keptDuringRollout(now: DesiredCondition, { previous, isRolling }: PropagationInput): DesiredCondition {
  return isRolling && previous?.reason === now.reason ? previous : now;
}

/**
 * The reason changes from `NoPods` to `InForce` together with `configuredPods`, so that both need only one status
 * write.
 */
function inForce({ states, configuredPods, previous, isEdited }: PropagationInput): DesiredCondition {
  const versions = versionsOf(states);
  if (versions.length === 0 && configuredPods > 0 && !isEdited && previous?.status === 'True') return previous;
  if (versions.length === 0 || configuredPods === 0) {
    return condition(
      'True',
      'NoPods',
      'No pod with a proxy has been counted yet. New pods start with the current settings.',
    );
  }
  return condition('True', 'InForce', versionsInForce(versions));
}

const namesShown = 3;

function named(pods: readonly PodState[]): string {
  const names = pods.slice(0, namesShown).map(({ pod }) => pod.name);
  return `${pods.length === 1 ? 'pod' : 'pods'} ${names.join(', ')}${pods.length > namesShown ? ' and more' : ''}`;
}
